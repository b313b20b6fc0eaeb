package assistant

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
)

// FuzzMCPPatch reads any arguments of patch_entry. What it accepts means the same when it is sent again in plain form. A field is
// removed only if the call asks for that, and no value is dropped.
func FuzzMCPPatch(f *testing.F) {
	for _, raw := range []string{
		`{"list":"a","id":1,"title":"b","remove":["date","tags"]}`,
		`{"list":"a","id":" 7 ","priority":"3","tags":"x, y","series":"true","notes":null,"remove":"[\"time\"]"}`,
		`{"list":"a","id":1.0,"title":"","date":"","time":"9:00","repeat":"","priority":0,"tags":[],"notes":"","section":"","assignee":"","remove":"date"}`,
		`{"list":"a","id":1,"date":"2027-01-31","remove":["date"]}`, `{"list":"a","id":-1,"more":{}}`, `[]`, ``,
	} {
		f.Add(raw)
	}
	schema, err := plainSchema[patchInput]()
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		var in, again patchInput
		if readArguments([]byte(raw), schema, &in) != nil {
			return
		}
		plain, _ := json.Marshal(in)
		err := readArguments(plain, schema, &again)
		again.hasAllFields = in.hasAllFields
		if len(in.Remove) == 0 {
			again.Remove = in.Remove
		}
		if err != nil || !reflect.DeepEqual(in, again) {
			t.Fatalf("%s became %s and then %+v, %v", raw, plain, again, err)
		}
		sent := in.fields()
		if _, err := in.settleRemovals(); err != nil {
			return
		}
		for name, is := range in.fields() {
			if removes := slices.Contains(in.Remove, name) || sent[name].isEmpty && !in.hasAllFields; is.isEmpty != removes || is.hasValue != sent[name].hasValue {
				t.Fatalf("%s: %s is %+v", raw, name, is)
			}
		}
	})
}
