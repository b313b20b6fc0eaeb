package httpapi

import (
	"context"
	"testing"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server"
	"todod/server/nodeerr"
)

// DescribeLog returns one entry whose index and number of puts are the arguments.
func (n *testNode) DescribeLog(from uint64, limit int) (server.LogDescription, error) {
	entry := server.LogEntry{Index: from, Term: 2, Kind: "commands", OtherCommands: 3,
		Operations: map[todo.Kind]int{todo.Put: limit, todo.Undo: 1, 250: 1}}
	return server.LogDescription{Role: "candidate", Term: 3, Vote: "n2", First: 4, Last: 9, Commit: 8, Applied: 7,
		Entries: []server.LogEntry{entry}}, n.state().groupErr
}

func (n *testNode) TakeSnapshot(context.Context) (server.TakenSnapshot, error) {
	return server.TakenSnapshot{Index: 8, Deleted: 5, First: 9, Behind: []server.MemberBehind{{ID: "n3", Last: 2}}}, n.state().groupErr
}

func TestRaftLogRoutes(t *testing.T) {
	w := newWorld(t)
	w.node.set(func(g *groupState) { g.cluster.ID = "n1" })
	const state = `{"id":"n1","role":"candidate","term":3,"vote":"n2","leader":"","first_index":4,"last_index":9,"commit":8,"applied":7,`
	w.do("GET", "/v1/cluster/log", "").
		want(200, state+`"entries":[{"index":0,"term":2,"kind":"commands","operations":{"other":4,"put":20,"undo":1}}]}`)
	w.do("GET", "/v1/cluster/log?from=6&limit=1000", "").
		want(200, state+`"entries":[{"index":6,"term":2,"kind":"commands","operations":{"other":4,"put":1000,"undo":1}}]}`)
	for _, query := range []string{"from=0", "from=-1", "from=", "from=2018-12-19", "limit=0", "limit=1001", "raw=true"} {
		w.do("GET", "/v1/cluster/log?"+query, "").problem(api.CodeInvalid, "")
	}

	w.do("POST", "/v1/cluster/snapshot", "").
		want(200, `{"id":"n1","index":8,"deleted":5,"first_index":9,"behind":[{"id":"n3","last_index":2,"answers":false}]}`)
	w.node.set(func(g *groupState) { g.groupErr = nodeerr.Refuse(nodeerr.Conflict, "a member is catching up") })
	w.do("POST", "/v1/cluster/snapshot", "").problem(api.CodeConflict, "not_applied", "catching up")
}
