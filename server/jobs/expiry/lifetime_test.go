package expiry

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A key is put. The cluster then runs for a while, its time jumps, and a new leader starts its timers.
func TestLifetimeThatANewLeaderGives(t *testing.T) {
	const hour, day, allowance = time.Hour, 24 * time.Hour, 5 * time.Minute
	for name, c := range map[string]struct{ ttl, ran, jumped, want time.Duration }{
		"a lock":                   {ttl: 15 * time.Second, ran: day, want: 15 * time.Second},
		"an hour":                  {ttl: hour, ran: 50 * time.Minute, want: hour},
		"just put":                 {ttl: day, want: day},
		"partly over":              {ttl: day, ran: 23 * hour, want: hour + allowance},
		"over":                     {ttl: 2 * hour, ran: 3 * hour, want: 30 * time.Second},
		"a jump of three days":     {ttl: 2 * hour, jumped: 3 * day, want: 2 * hour},
		"a jump without a record":  {ttl: 2 * hour, jumped: allowance, want: 2 * hour},
		"a night between two runs": {ttl: day, ran: 16 * hour, jumped: 8 * hour, want: 8*hour + allowance},
	} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			replica, err := fsm.Open(fsm.Config{Dir: dir, NoSync: true, Fatal: func(err error) { t.Error(err) }})
			if err != nil {
				t.Fatal(err)
			}
			defer replica.Close()
			var index uint64
			applyAfter := func(d time.Duration, cmd machine.Command) {
				index++
				replica.Stamp(&cmd)
				data := machine.EncodeLogEntry(machine.EntryHeader{Time: time.Now().Add(d).UnixMilli()}, []*machine.Command{&cmd})
				replica.Apply(&raft.Log{Index: index, Term: 1, Type: raft.LogCommand, Data: data})
			}

			fields := todo.Fields{Set: todo.FieldTitle | todo.FieldNotes | todo.FieldTTL, Title: "k", More: &todo.More{TTL: uint64(c.ttl.Seconds())}}
			put := todo.Op{Kind: todo.Patch, List: "app", Key: "k", Create: true, Fields: fields}
			jump := fsm.SetTime{Why: fsm.TimeConfirmed, To: time.Now().Add(c.ran + c.jumped).UnixMilli()}
			applyAfter(0, fsm.NewCommand(fsm.TypeVersion, fsm.Version{ClusterVersion: fsm.MaxVersion}.Encode()))
			applyAfter(0, fsm.TodoCommand(&todo.Command{Ops: []todo.Op{put}}))
			applyAfter(c.ran, jump.Command(""))

			var timers Timers
			if err := replica.Read(timers.Follow); err != nil || timers.UntilNext() != c.want {
				t.Errorf("%s: the key ends in %s, %v, want %s", name, timers.UntilNext(), err, c.want)
			}
		})
	}
}
