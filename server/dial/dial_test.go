package dial

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// attempt is the outcome of dialing an address.
type attempt struct {
	after  time.Duration
	err    error
	closed bool
}

func (a *attempt) Close() error { a.closed = true; return nil }

// First dials the addresses in order, and returns the first connection. The next attempt begins after stagger, or as
// soon as an attempt fails. Plain numbers in the table are nanoseconds of virtual time.
func TestFirst(t *testing.T) {
	refused := errors.New("refused")
	const never = time.Hour
	type outcomes = map[string]*attempt // by address
	for name, c := range map[string]struct {
		addrs outcomes
		want  string // the winner; "" for an error
		took  time.Duration
	}{
		"the only one":           {outcomes{"a": {after: time.Second}}, "a", time.Second},
		"the first is dead":      {outcomes{"a": {after: never}, "b": {after: 10}}, "b", stagger + 10},
		"the first refuses":      {outcomes{"a": {after: 5, err: refused}, "b": {after: 10}}, "b", 15},
		"two are dead":           {outcomes{"a": {after: never}, "b": {after: never}, "c": {after: 10}}, "c", 2*stagger + 10},
		"the slow one is faster": {outcomes{"a": {after: stagger + 5}, "b": {after: 10}}, "a", stagger + 5},
		"all refuse":             {outcomes{"a": {after: 5, err: refused}, "b": {after: 5, err: refused}}, "", 10},
		"none answers":           {outcomes{"a": {after: never}, "b": {after: never}}, "", 2 * time.Second},
		"there is none":          {nil, "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()
				var addrs []string
				for _, addr := range []string{"a", "b", "c"} {
					if c.addrs[addr] != nil {
						addrs = append(addrs, addr)
					}
				}

				began := time.Now()
				got, err := First(ctx, addrs, func(ctx context.Context, addr string) (*attempt, error) {
					a := c.addrs[addr]
					select {
					case <-time.After(a.after):
						return a, a.err
					case <-ctx.Done():
						return nil, ctx.Err()
					}
				})

				if took := time.Since(began); took != c.took {
					t.Errorf("it took %s, want %s", took, c.took)
				}
				if c.want == "" {
					// No case has just one refusal, so a count of 1 means that the error has dropped another.
					if err == nil || strings.Count(err.Error(), refused.Error()) == 1 {
						t.Errorf("First gave %v, want an error that does not name just one refused address", err)
					}
					return
				}
				if err != nil || got != c.addrs[c.want] || got.closed {
					t.Errorf("First gave %+v, %v, want the open connection to %s", got, err, c.want)
				}
			})
		})
	}
}

// An attempt that succeeds although another one was faster leaves no connection open.
func TestLateConnectionsAreClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		late := &attempt{}
		got, err := First(t.Context(), []string{"late", "fast"}, func(ctx context.Context, addr string) (*attempt, error) {
			if addr == "late" {
				<-ctx.Done()
				return late, nil
			}
			return &attempt{}, nil
		})
		if err != nil || got == late || got.closed || !late.closed {
			t.Errorf("%+v, %v; late: %+v", got, err, late)
		}
	})
}

func TestLookup(t *testing.T) {
	if got, err := Lookup(t.Context(), "[fe80::1%eth0]:80"); err != nil || len(got) != 1 || got[0] != "[fe80::1%eth0]:80" {
		t.Errorf("looking up an address with a zone gave %q, %v, want it unchanged", got, err)
	}
	if _, err := Lookup(t.Context(), "n1"); err == nil {
		t.Error("an address without a port")
	}
}
