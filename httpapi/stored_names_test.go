package httpapi

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/apitest"
)

// Unicode 15 left these names as they are, so release 0.12.0 stored them. Unicode 16 composes the first to U+105C9, and gives
// the second the lower case U+0264.
const (
	oldListName   = "x\U000105D2\u0307"
	oldPersonName = "\uA7CBil"
)

// addAsStored adds a to-do to a list without normalising the list's name.
func addAsStored(h *apitest.Household, who, list, title string) {
	cmd := fsm.TodoCommand(&todo.Command{Ops: []todo.Op{{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title}}}})
	cmd.Principal = fsm.HashSecret(h.Secrets[who])
	if res := h.Apply(cmd); res.Code != todo.OK {
		h.T.Fatalf("the add to %q was refused with code %d", list, res.Code)
	}
}

func wantValidBackup(h *apitest.Household) {
	h.T.Helper()
	backup := h.Must("ada", "GET", "/v1/backup", "").Body
	if _, err := fsm.CheckBackup(strings.NewReader(backup)); err != nil {
		h.T.Fatalf("the backup is refused: %v", err)
	}
	h.Restore(backup)
}

func TestListWithANameOfAnOlderUnicode(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		const composed = "x\U000105C9"
		old := "/v1/lists/" + url.PathEscape(oldListName)
		addAsStored(h, "ann", oldListName, "old")
		addAsStored(h, "ann", composed, "composed")
		wantValidBackup(h)

		h.Must("ann", "GET", old+"/entries/1", "").Contains(`"title":"old"`)
		h.Must("ann", "PATCH", old+"/entries/1", `{"done":true}`).Contains(`"title":"old"`)
		h.Must("ann", "POST", "/v1/batch", apitest.BatchOf(fmt.Sprintf(`{"op":"add","list":"%s","title":"second"}`, oldListName)))
		h.Must("ann", "PUT", old+"/shares/bob", `{"may":"read"}`)
		h.Must("bob", "GET", old+"/entries/2?owner=ann", "").Contains(`"title":"second"`)

		h.Must("ann", "DELETE", old, "")
		h.Must("ann", "POST", old+"/restore", "")
		h.Must("ann", "PATCH", old, `{"name":"plain"}`)
		h.Must("ann", "GET", "/v1/lists/plain/entries/1", "").Contains(`"title":"old"`)

		// Once nothing has the name, it is normalised like any other.
		h.Must("ann", "GET", old+"/entries/1", "").Contains(`"title":"composed"`)
	})
}

func TestPersonWithANameOfAnOlderUnicode(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		name := url.PathEscape(oldPersonName)
		rename := func(to string) {
			h.Apply(fsm.SetPerson{Person: fsm.Person{ID: strings.Repeat("bob", 9)[:26], Name: to}}.Command(fsm.Root))
		}
		rename(oldPersonName)
		h.Must("bob", "POST", "/v1/lists/own/entries", `{"title":"his"}`)
		h.Must("bob", "PUT", "/v1/lists/own/shares/ann", `{"may":"write"}`)
		wantValidBackup(h)

		h.Must("ann", "PATCH", "/v1/lists/own/entries/1?owner="+name, `{"done":true}`).Contains(`"title":"his"`)
		h.Script("add home milk")
		h.Must("ann", "PUT", "/v1/lists/home/shares/"+name, `{"may":"read"}`)
		h.Must("bob", "GET", "/v1/lists/home?owner=ann", "")

		h.Must("ada", "PATCH", "/v1/people/"+name, `{"name":"gil"}`).Contains(`"name":"gil"`)
		rename(oldPersonName)
		h.Must("ada", "DELETE", "/v1/people/"+name, "")
		h.As("bob", "GET", "/v1/lists", "").Want(401, "")
	})
}
