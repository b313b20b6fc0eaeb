// This program wrote the files beside it: a log of random commands, and the replica and the backup at its end. It runs
// in a checkout of b9f83b5:
//
//	go run generate.go FOLDER 1 && gzip FOLDER/log.txt FOLDER/replica.db
package main

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/todo"
)

var (
	random  *rand.Rand
	replica *fsm.Replica
	log     bytes.Buffer
	last    fsm.Result
	seen    = []todo.Item{{List: "a"}}
)

func pick[T any](of ...T) T { return of[random.IntN(len(of))] }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func apply(c fsm.Command) fsm.Result {
	index, _ := replica.Applied()
	data := fsm.EncodeEnvelope(fsm.Stamp{Time: 1_700_000_000_000 + int64(index)}, []*fsm.Command{&c})
	fmt.Fprintf(&log, "entry %x\n", data)
	last = replica.Apply(&raft.Log{Index: index + 1, Term: 1, Data: data}).([]fsm.Result)[0]
	seen = append(seen, last.Items...)
	seen = seen[max(0, len(seen)-25):]
	return last
}

func fields() todo.Fields {
	m := &todo.More{Notes: pick("", "two\nlines"), Time: pick("", "09:30"), Priority: pick[uint8](0, 3), Tags: pick(nil, []string{"x", "ü"}),
		Parent: pick(0, pick(seen...).Entry.ID), Repeat: pick("", "", "FREQ=DAILY"), UID: pick("", "", fmt.Sprint("u", random.IntN(30))),
		Remind: pick(nil, []string{"-PT5M", "2023-11-20T08:00:00Z"}), X: pick("", `{"a":1}`)}
	if m.Time != "" && m.Repeat != "" {
		m.TZ, m.RepeatFrom = "Europe/Berlin", todo.FromDone
	}
	return todo.Fields{Title: pick("milk", "tea"), Date: pick("2023-11-20", "2023-11-21", "2023-11-22", ""), Done: pick(true, false), More: pick(nil, m, m).Tidy()}
}

func operation() todo.Op {
	it, list := pick(seen...), pick("a", "a", "a", "a", "b", "c")
	op := todo.Op{List: it.List, ID: it.Entry.ID, Kind: pick(todo.Add, todo.Add, todo.Put, todo.Patch, todo.Patch, todo.Delete,
		todo.Restore, pick(todo.Purge, todo.PatchList), pick(todo.Move, todo.Copy), todo.Arrange)}
	switch op.Kind {
	case todo.Add:
		op.List, op.ID, op.Fields = list, 0, fields()
	case todo.Put, todo.Patch:
		op.Fields = fields()
		op.Fields.Set = todo.FieldSet(random.IntN(1<<14) & random.IntN(1<<14))
		if op.Does() && pick(true, true, false) {
			op.At, op.Next = it.Entry.Rev, pick(&todo.Next{}, &todo.Next{Date: "2023-12-01", Repeat: "FREQ=DAILY;COUNT=2"})
		}
	case todo.Move, todo.Copy:
		op.To = list
	case todo.Arrange:
		op.Where = todo.Where{Rel: todo.Rel(1 + random.IntN(4)), Neighbor: pick(seen...).Entry.ID}
	case todo.PatchList:
		op.To = pick("", "", "", "", list, fmt.Sprint("l", random.IntN(20)))
		op.ListFields = &todo.ListFields{Set: todo.ListSet(1 + random.IntN(15)),
			ListMore: todo.ListMore{Title: pick("", "T"), Colour: pick("", "#3366cc"), Archived: pick(true, false), Sort: pick("", "title")}}
	}
	switch tags := []todo.Tag{pick(todo.AnyTag, todo.Tag{Epoch: last.Epoch, Rev: it.Entry.Rev})}; random.IntN(20) {
	case 0:
		op.If.Match = tags
	case 1:
		op.If.NoneMatch = tags
	}
	return op
}

func command() *todo.Command {
	ops := []todo.Op{operation()}
	switch n := random.IntN(400); {
	case n == 0:
		ops[0] = todo.Op{Kind: todo.DeleteList, List: ops[0].List}
	case n < 70:
		ops[0] = todo.Op{Kind: todo.Undo, Rev: max(1, last.Rev-min(last.Rev, random.Uint64N(6)))}
	case n < 170:
		for range 1 + random.IntN(3) {
			op := operation()
			if pick(true, false) && ops[len(ops)-1].Kind != todo.PatchList {
				op.List, op.IDOf = ops[0].List, 1
				op.ParentOf = pick(0, uint64(len(ops)))
			}
			ops = append(ops, op)
		}
	}
	return &todo.Command{Ops: ops, Batch: len(ops) > 1, Choice: pick("", "", "", "chosen")}
}

func main() {
	random = rand.New(rand.NewPCG(must(strconv.ParseUint(os.Args[2], 10, 64)), 0))
	replica = must(fsm.Open(fsm.Config{Dir: os.Args[1], NoSync: true}))
	apply(fsm.Command{Type: fsm.TypeTerm, Version: 1, Payload: fsm.Term{Node: "n1", Epoch: 7}.Encode()})
	apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 2}.Encode()})
	apply(fsm.Command{Type: fsm.TypeSettings, Version: 1, Payload: fsm.Settings{TrashDays: 90}.Encode()})
	var early bytes.Buffer
	session := uint64(0)
	for i := range uint64(3000) {
		if i == 150 {
			must(replica.Backup(&early, fsm.BackupInfo{Group: "G"}))
		} else if i == 195 {
			about := must(replica.Stage(&early, true))
			apply(fsm.Command{Type: fsm.TypeRestore, Version: 1, Payload: fsm.Restore{Hash: about.Hash, Size: about.Size, Epoch: 9}.Encode()})
		} else if i%200 == 0 {
			session = apply(fsm.Command{Type: fsm.TypeSession, Version: 1, Payload: fsm.Session{Node: "n1", Boot: pick("x", "y")}.Encode()}).Value
		}
		c := fsm.TodoCommand(command())
		c.Session, c.Number, c.Low, c.Key = session, i+pick[uint64](9, 9, 9, 9, 9, 9, 9, 9, 8, 2), i+5, pick("", "", "", fmt.Sprint(random.IntN(2000)))
		apply(c)
	}
	for i := range uint64(80) { // until the places at the top of a list run out
		apply(fsm.TodoCommand(&todo.Command{Ops: []todo.Op{{Kind: todo.Add, List: "z", Fields: todo.Fields{Title: "top"}},
			{Kind: todo.Arrange, List: "z", ID: i + 1, Where: todo.Where{Rel: todo.First}}}}))
	}
	fmt.Fprintln(&log, "state", last.Rev)
	must(replica.Backup(must(os.Create(os.Args[1]+"/lists.backup")), fsm.BackupInfo{Group: "G"}))
	must(0, replica.Close())
	must(0, os.WriteFile(os.Args[1]+"/log.txt", log.Bytes(), 0o644))
}
