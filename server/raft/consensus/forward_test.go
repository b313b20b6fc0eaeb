package consensus

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm/machine"
	"todod/server/nodeerr"
	"todod/server/raft/pipeline"
)

// decodeForward reads the commands that a follower forwards to the leader. It refuses malformed input without a panic,
// and a batch that it accepts survives a round trip.
func FuzzForward(f *testing.F) {
	cmd := addCommand("bob", "x")
	f.Add(encodeForward([]*pipeline.Request{{List: "bob", Cmd: fsmCommand(&cmd)}, {Cmd: fsmCommand(&cmd)}}))
	f.Add([]byte{})
	largestUvarint := []byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1} // far more than the input holds
	f.Add(largestUvarint)
	f.Fuzz(func(t *testing.T, b []byte) {
		batch, err := decodeForward(b)
		if err != nil { // refusing the input is fine
			return
		}
		again, err := decodeForward(encodeForward(batch))
		if err != nil || len(again) != len(batch) {
			t.Fatalf("%d commands became %d: %v", len(batch), len(again), err)
		}
		for i := range batch {
			if again[i].List != batch[i].List || again[i].Cmd.Number != batch[i].Cmd.Number {
				t.Errorf("command %d changed in a round trip", i)
			}
		}
	})
}

// decodeAnswers reads the leader's reply to n forwarded commands. It returns n answers, or an error with an unknown
// outcome, because the commands may have been applied.
func FuzzAnswers(f *testing.F) {
	successAndRefusal := encodeAnswers([]answer{{}, {err: nodeerr.Refuse(nodeerr.NoLeader, "no")}})
	lengthWithoutRecord := []byte{1}
	f.Add(successAndRefusal, 2)
	f.Add(lengthWithoutRecord, 1)
	f.Fuzz(func(t *testing.T, b []byte, n int) {
		if n < 0 || n > 1000 { // n is the follower's own count, so it is never negative or huge
			return
		}
		answers, err := decodeAnswers(b, n)
		failed, isNodeError := errors.AsType[*nodeerr.Error](err)
		unknownOutcome := isNodeError && failed.Outcome == nodeerr.Unknown
		switch {
		case err != nil && !unknownOutcome:
			t.Errorf("unreadable answers gave %v, want an unknown outcome", err)
		case err == nil && len(answers) != n:
			t.Errorf("%d answers for %d commands", len(answers), n)
		}
	})
}

func FuzzPoint(f *testing.F) {
	f.Add(encodeCommitPoint(commitPoint{term: 3, index: 9, indexTerm: 2}, true))
	f.Fuzz(func(t *testing.T, b []byte) {
		at, confirmed, ok := decodeCommitPoint(b)
		if !ok {
			return
		}
		again, sure, ok := decodeCommitPoint(encodeCommitPoint(at, confirmed))
		if !ok || again != at || sure != confirmed {
			t.Errorf("%+v became %+v", at, again)
		}
	})
}

// A write waits for a client session, and each try to open one reports success although no session appears. The write
// must pause between its tries, and end with a timeout.
func TestAwaitSessionDoesNotSpin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		tries := 0
		_, _, err := new(sessionNumbers).await(ctx, func(context.Context) error { tries++; return nil })
		if err == nil || nodeerr.As(err).Kind != nodeerr.Timeout || nodeerr.As(err).Outcome != nodeerr.NotApplied {
			t.Errorf("the error is %v, want a timeout that was not applied", err)
		}
		if tries > int(time.Second/roundPause)+1 {
			t.Errorf("%d tries in a second", tries)
		}
	})
}

// A drain is a goroutine that forwards a follower's queued writes to the leader. A slow disk allows more than
// maxForwards of them, but the further drains carry only small batches. A large command waits until they have ended.
func TestFurtherForwardsStaySmall(t *testing.T) {
	large := &pipeline.Request{Cmd: machine.Command{Payload: make([]byte, maxSlowForwardBytes+1)}}
	f := &forwarder{drains: maxForwards + 1}
	f.submit(large)

	// A drain that gets no batch ends, so the second call finds only maxForwards drains.
	if batch := f.takeBatch(); len(batch) != 0 {
		t.Errorf("a further drain took %d commands, want none", len(batch))
	}
	if batch := f.takeBatch(); len(batch) != 1 {
		t.Errorf("after the further drain has ended, a drain took %d commands, want 1", len(batch))
	}
}
