package server

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"todod/fsm/todo"
	"todod/server/nodeerr"
)

// putBytes stores a value through a node. A refusal by Apply fails the test.
func (s *sim) putBytes(at, key string, data []byte) error {
	s.t.Helper()
	res, err := s.node(at).Write(s.t.Context(), putBytesCommand(key, data), WriteOptions{})
	if err == nil && res.Code != todo.OK {
		s.t.Fatalf("the put of %s got code %d", key, res.Code)
	}
	return err
}

// wantBytesEverywhere reads a key linearizably at each running node, and recounts the holders there.
func (s *sim) wantBytesEverywhere(key string, want []byte) {
	s.t.Helper()
	for _, id := range s.running() {
		v, err := s.node(id).Read(s.t.Context(), ReadOptions{Level: Linearizable})
		if err != nil {
			s.t.Fatalf("read at %s: %v", id, err)
		}
		if got, err := bytesOf(v.View, key), v.RecountBytes(); got != string(want) || err != nil {
			s.t.Errorf("%s has %d bytes under %s, want the %d that were put; the recount gave %v", id, len(got), key, len(want), err)
		}
		v.Close()
	}
}

func largestValue(fill byte) []byte { return bytes.Repeat([]byte{fill}, todo.MaxValue) }

// Full disks refuse an overwrite. The stored value stays whole and readable.
func TestFullDisksRefuseBytes(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		if err := d.putBytes("n2", "k", largestValue(1)); err != nil {
			d.t.Fatal(err)
		}
		for _, disk := range d.disks {
			disk.free.Store(0)
		}
		d.await("writes to be refused", d.disksFull)
		time.Sleep(5 * time.Second) // a new leader learns that its peers are full too

		for _, id := range d.running() {
			err := d.putBytes(id, "k", largestValue(2))
			if kindOf(err) != nodeerr.DiskFull || nodeerr.As(err).Outcome != nodeerr.NotApplied {
				d.t.Errorf("a put at %s gave %v, want a refusal for the full disk", id, err)
			}
		}
		d.wantBytesEverywhere("k", largestValue(1))

		for _, disk := range d.disks {
			disk.free.Store(plentyOfSpace)
		}
		d.await("writes to resume", func() bool { _, err := d.add("n1", "bob", WriteOptions{}); return err == nil })
		if err := d.putBytes("n1", "k", largestValue(3)); err != nil {
			d.t.Fatal(err)
		}
		d.wantBytesEverywhere("k", largestValue(3))
		d.wantNoExit()
	})
}

// n3 runs a 32-bit program, whose replica is limited to 12 MiB here. Large values are refused before that replica is
// full. Values that notes could hold by their size still pass.
func TestLargeValuesEndBeforeA32BitMemberIsFull(t *testing.T) {
	withWordSize(t, new(32), func(s *sim) {
		s.startCluster(3)
		var refusal error
		values := 0
		for ; values < 30 && refusal == nil; values++ {
			refusal = s.putBytes("n2", fmt.Sprint(values), largestValue(byte(values)))
			time.Sleep(2 * time.Second) // until it is in the replicas' files
		}
		wantRefusedFor32Bit(s.t, "the last put", refusal)

		const maxSize = (12 << 20) * (1 << 30) / maxFile32 // 1 GiB, scaled down like the limit
		if size := s.groupOf("n3").replica.Space().Size; size > maxSize || values < 15 {
			s.t.Errorf("%d values made a replica of %d bytes, want at least 15 values and at most %d bytes", values, size, maxSize)
		}
		if err := s.putBytes("n3", "small", make([]byte, todo.MaxNotes)); err != nil {
			s.t.Errorf("a put of 16 KiB gave %v, want success", err)
		}
		s.wantBytesEverywhere("0", largestValue(0))
	})
}

// On links of 1 Mbit/s, the largest value takes over four seconds. It causes no election, and a small write behind it
// still succeeds.
func TestLargestValueOnSlowLinks(t *testing.T) {
	withSlowSim(t, func(s *slowSim) {
		for _, follower := range s.followers() {
			s.limitBandwidth([]string{s.lead}, []string{follower}, megabit, 10*time.Millisecond)
		}
		put := make(chan error)
		go func() { put <- s.putBytes(s.lead, "k", largestValue(1)) }()
		time.Sleep(time.Millisecond) // the value is on its way
		s.mustAddEntries(s.lead, 1)
		if err := <-put; err != nil {
			s.t.Errorf("the put gave %v, want success", err)
		}
		if term := s.node(s.lead).Cluster().Term; term != s.term {
			s.t.Errorf("the term rose from %d to %d", s.term, term)
		}

		// withSlowSim expects only the adds in the end.
		deletion := todo.Command{Ops: []todo.Op{{Kind: todo.DeleteList, List: bytesList}}}
		if _, err := s.node(s.lead).Write(s.t.Context(), deletion, WriteOptions{}); err != nil {
			s.t.Fatal(err)
		}
	})
}
