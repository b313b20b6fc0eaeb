package server

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

// writeAsEve applies each operation as a command of Eve at n1.
func (s *sim) writeAsEve(ops ...todo.Op) {
	s.t.Helper()
	for _, op := range ops {
		asEve := WriteOptions{Principal: fsm.HashSecret("eve")}
		res, err := s.node("n1").Write(s.t.Context(), todo.Command{Ops: []todo.Op{op}}, asEve)
		if err != nil || res.Code != todo.OK {
			s.t.Fatalf("%+v gave code %d and %v, want OK", op, res.Code, err)
		}
	}
}

// wantEndAfter checks that all keys of one of Eve's lists stay for d, and are gone half a second later.
func (s *sim) wantEndAfter(name string, d time.Duration) {
	s.t.Helper()
	before, _ := s.listAtLeader("eve/" + name)
	time.Sleep(d - 10*time.Millisecond)
	if list, _ := s.listAtLeader("eve/" + name); list.Entries != before.Entries || list.Entries == 0 {
		s.t.Fatalf("just before their end, %d of %d keys are left", list.Entries, before.Entries)
	}
	time.Sleep(500 * time.Millisecond)
	if list, exists := s.listAtLeader("eve/" + name); !exists || list.Entries != 0 {
		s.t.Fatalf("after their end, %d keys are left", list.Entries)
	}
}

// A key ends when its TTL has passed. Each case begins two seconds after Eve, who is not the first person, has put a
// key for five seconds. Its timer either runs on (left) or starts again (ttl).
func TestValuesExpire(t *testing.T) {
	const ttl, left = 5 * time.Second, 3 * time.Second
	put := func(key string, ttl time.Duration) todo.Op { return putCommand("app", key, ttl).Ops[0] }

	for name, story := range map[string]func(s *sim){
		"a clock jumps": func(s *sim) {
			s.skew["n1"].Store(int64(time.Hour))
			s.wantEndAfter("app", left)
		},
		"renewed": func(s *sim) {
			s.writeAsEve(put("k", ttl))
			s.wantEndAfter("app", ttl)
		},
		"shortened": func(s *sim) {
			s.writeAsEve(put("k", time.Second))
			s.wantEndAfter("app", time.Second)
		},
		"more keys than one round takes": func(s *sim) {
			s.wantEndAfter("app", left)
			for i := range 2*maxExpiries + 1 {
				s.writeAsEve(put(fmt.Sprint(i), ttl))
			}
			s.wantEndAfter("app", ttl)
		},
		"moved": func(s *sim) {
			s.writeAsEve(todo.Op{Kind: todo.Move, List: "app", ID: 1, To: "other"})
			s.wantEndAfter("other", ttl)
		},
		"deleted, and put again": func(s *sim) {
			s.writeAsEve(todo.Op{Kind: todo.Delete, List: "app", ID: 1}, put("k", ttl))
			s.wantEndAfter("app", ttl)
		},
		"the list is renamed, and its name is used again": func(s *sim) {
			s.writeAsEve(todo.Op{Kind: todo.PatchList, List: "app", To: "other"})
			s.writeAsEve(todo.Op{Kind: todo.AddList, List: "app"}, put("k", 0))
			s.wantEndAfter("other", left)
		},
		"the list is restored": func(s *sim) {
			s.writeAsEve(todo.Op{Kind: todo.DeleteList, List: "app"})
			time.Sleep(ttl)
			s.writeAsEve(todo.Op{Kind: todo.UntrashList, List: "app", To: "other"})
			s.wantEndAfter("other", ttl)
		},
		"a new leader": func(s *sim) {
			s.crash("n1")
			s.mustStart("n1", nil)
			s.resolve("leader")
			s.wantEndAfter("app", ttl)
		},
		"full disks": func(s *sim) {
			s.fillDisks(0)
			time.Sleep(ttl)
			s.fillDisks(1 << 40)
			s.await("the key to end", func() bool {
				list, exists := s.listAtLeader("eve/app")
				return exists && list.Entries == 0
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t)
				s.startCluster(1)
				s.signIn("n1", "ann")
				s.signIn("n1", "eve")
				s.writeAsEve(put("k", ttl))
				time.Sleep(ttl - left)
				story(s)
			})
		})
	}
}

// The node restarts often, each time with a clock that is four minutes later. Such steps count as running time.
func TestLongLifetimeEndsDespiteRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		s.mustWrite("n1", putCommand("app", "k", 64*time.Minute).Ops[0])
		for range 19 {
			s.crash("n1")
			s.skew["n1"].Add(int64(4 * time.Minute))
			s.mustStart("n1", nil)
			s.resolve("leader")
			s.mustWrite("n1", putCommand("other", "k", 0).Ops[0]) // brings the time into the log
		}

		time.Sleep(time.Minute)
		if list, _ := s.listAtLeader("app"); list.Entries != 0 {
			t.Error("a key of 64 minutes is still there after 77")
		}
	})
}
