package todos

import (
	"context"
	"fmt"
	"testing"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/web"
	"todod/server"
)

// overtakenNode applies another command just before the first Delete.
type overtakenNode struct {
	*apitest.Node
	other *todo.Op
}

func (n *overtakenNode) Write(ctx context.Context, cmd todo.Command, opt server.WriteOptions) (fsm.Result, error) {
	if n.other != nil && len(cmd.Ops) > 0 && cmd.Ops[0].Kind == todo.Delete {
		if res, err := n.Node.Write(ctx, apitest.One(*n.other), server.WriteOptions{}); err != nil || res.Code != todo.OK {
			return res, err
		}
		n.other = nil
	}
	return n.Node.Write(ctx, cmd, opt)
}

func TestDeleteByFilterOrPrefixKeepsASubtaskThatIsAddedMeanwhile(t *testing.T) {
	requests := [][3]string{
		{"POST", "/v1/lists/bob/bulk", `{"filter":"#old","op":"delete"}`},
		{"DELETE", "/v1/lists/bob/values?prefix=gh-&purge=true", ""},
	}
	for _, request := range requests {
		for want, isDone := range map[string]bool{"[2] [1]": false, "[1 2] []": true} {
			step := todo.Fields{Title: "My step", Done: isDone, More: &todo.More{Parent: 1}}
			w := apitest.NewWorld(t, func(cfg *web.Config) {
				cfg.Node = &overtakenNode{cfg.Node.(*apitest.Node), &todo.Op{Kind: todo.Add, List: "bob", Fields: step}}
			})
			w.Post("bob", `{"title":"Ticket","tags":["old"],"uid":"gh-1"}`, `{"title":"Other","tags":["old"],"uid":"gh-2"}`)

			var got api.BulkResult
			w.Do(request[0], request[1], request[2]).Want(200, "").Decode(&got)
			if text := fmt.Sprint(got.IDs, got.Kept); text != want {
				t.Errorf("%s, with a new subtask that is done: %v, deletes and keeps %s, want %s", request[1], isDone, text, want)
			}
			if !isDone {
				w.Do("GET", "/v1/lists/bob/entries/3", "").Want(200, "")
			}
		}
	}
}

func TestDeleteByPrefixTakesTheSubtasksThatItFinds(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Post("bob", `{"title":"Epic","uid":"gh-1"}`, `{"title":"Story","uid":"gh-2","parent":1}`, `{"title":"Done","done":true,"parent":2}`)
	w.Do("DELETE", "/v1/lists/bob/values?prefix=gh-", "").Contains(`"ids":[1]}`)
	w.Do("GET", "/v1/lists/bob", "").Contains(`"entries":0`)
}

func TestBatchKeepsSubtasksThatAreNewerThanItsRead(t *testing.T) {
	remove := apitest.BatchOf(`{"op":"delete","list":"bob","id":1}`)
	w := apitest.NewWorld(t)
	asOfNow := func() string {
		return "Prefer: subtasks-as-of=" + w.Do("GET", "/v1/lists/bob", "").Header.Get("Todod-Index")
	}
	w.Post("bob", `{"title":"Ticket"}`, `{"title":"Plan","done":true}`, `{"title":"My step","parent":2}`)

	outdated := asOfNow()
	w.PatchBob(2, `{"parent":1}`) // the open step comes along, and keeps its rev
	w.Do("POST", "/v1/batch", remove, outdated).Problem(api.CodePrecondition, "not_applied")
	w.Do("POST", "/v1/batch", remove, asOfNow()).Want(200, "")
}

func TestDeleteByFilterKeepsOpenSubtasksAtVersion9(t *testing.T) {
	apitest.InOldHousehold(t, 9, func(h *apitest.Household) {
		for _, entry := range []string{`{"title":"Ticket"}`, `{"title":"Ticket two"}`, `{"title":"My step","parent":1}`} {
			h.Must("ann", "POST", "/v1/lists/work/entries", entry)
		}
		h.Must("ann", "POST", "/v1/lists/work/bulk", `{"filter":"Ticket","op":"delete"}`).Contains(`"ids":[2],"kept":[1]`)
		h.As("ann", "POST", "/v1/batch", apitest.BatchOf(`{"op":"delete","list":"work","id":1}`), "Prefer: subtasks-as-of=1").Want(200, "")
	})
}
