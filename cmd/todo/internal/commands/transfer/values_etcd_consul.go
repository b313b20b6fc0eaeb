package transfer

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"todod/cmd/internal/cli"
)

// etcdPair is a key in the output of 'etcdctl get -w json'. Key and value are base64, and an empty value is absent.
type etcdPair struct {
	Key   string      `json:"key"`
	Value string      `json:"value"`
	Lease json.Number `json:"lease"`
}

// readEtcd reads the output of 'etcdctl get -w json'.
func readEtcd(in *json.Decoder) (savedValues, error) {
	var more bool
	saved, err := readObject(in, "kvs", etcdPair.saved, "more", &more)
	if err != nil {
		return saved, err
	}
	if more {
		return saved, errors.New("the file has only the first keys: run 'etcdctl get' without --limit")
	}

	hasValue := slices.ContainsFunc(saved.values, func(v savedValue) bool { return v.value != "" })
	saved.mayLackValues = len(saved.values) > 0 && !hasValue
	return saved, nil
}

func (pair etcdPair) saved() (v savedValue, err error) {
	v.expires = pair.Lease != "" && pair.Lease != "0"
	if v.key, err = fromBase64("key", pair.Key); err != nil {
		return savedValue{key: pair.Key}, err
	}
	v.value, err = fromBase64("value", pair.Value)
	return v, err
}

// consulPair is a key in the output of 'consul kv export'. The value is base64.
type consulPair struct {
	Key   string  `json:"key"`
	Value *string `json:"value"`
	Flags float64 `json:"flags"` // jq 1.6 and JavaScript round them to this type
}

// Consul gives these flags to the keys of its locks and semaphores. The export has no other sign of a session.
const (
	consulLockFlags      = 0x2ddccbc058a50c18
	consulSemaphoreFlags = 0xe0f69a2baa414de0
)

// readConsul reads the output of 'consul kv export'.
func readConsul(in *json.Decoder) (savedValues, error) {
	withFlags := 0
	saved, err := readRows(in, "", func(pair consulPair) (savedValue, error) {
		v, err := pair.saved()
		if pair.Flags != 0 && !v.expires {
			withFlags++
		}
		return v, err
	})
	if withFlags > 0 {
		saved.remarks = append(saved.remarks, "left out the flags of "+cli.Count(withFlags, "key", "keys"))
	}
	return saved, err
}

func (pair consulPair) saved() (v savedValue, err error) {
	v.key = pair.Key
	v.expires = pair.Flags == consulLockFlags || pair.Flags == consulSemaphoreFlags
	if pair.Value == nil {
		return v, errNoValue
	}
	v.value, err = fromBase64("value", *pair.Value)
	return v, err
}

// fromBase64 decodes the field of a row that has the given name.
func fromBase64(name, encoded string) (string, error) {
	data, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return "", fmt.Errorf("its %s is not base64: save the values again", name)
	}
	return string(data), nil
}
