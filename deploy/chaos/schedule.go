package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// fault is one fault of a schedule. Pick chooses its node when it happens, since roles are not known in advance.
type fault struct {
	Kind string
	Pick uint64
	Part float64 // how strong it is, from 0 to 1
	With string  // a background fault that runs at the same time; "" for none
}

// kind is a kind of fault.
type kind struct {
	name   string
	weight int
	needs  string // "disk", "strace" or "dns", which a machine may lack
	does   string // description for -list
	do     func(*run, fault)
}

// between returns a duration for the fault. Short ones are more frequent, since many short faults find more than few long ones.
func (f fault) between(least, most time.Duration) time.Duration {
	return least + time.Duration(f.Part*f.Part*float64(most-least))
}

// pickNode picks one of nodes.
func (f fault) pickNode(nodes []*node) *node { return nodes[f.Pick%uint64(len(nodes))] }

// kinds is the table of all faults.
func kinds() []kind {
	return slices.Concat(processFaults(), networkFaults(), slowFaults(), diskFaults(), clusterFaults(), addressFaults())
}

func kindOf(name string) (k kind, known bool) {
	all := kinds()
	if i := slices.IndexFunc(all, func(k kind) bool { return k.name == name }); i >= 0 {
		return all[i], true
	}
	return kind{}, false
}

// inBackground are the faults that may last while another one happens.
var inBackground = []string{"delay", "loss", "slow-links", "lost-answers", "slow-clients"}

// schedule returns the faults for a seed.
func schedule(seed uint64, only []string, count int) ([]fault, error) {
	for _, name := range only {
		if _, known := kindOf(name); !known {
			return nil, fmt.Errorf("there is no fault %q: see -list", name)
		}
	}

	var bag []string
	for _, k := range kinds() {
		if len(only) == 0 || slices.Contains(only, k.name) {
			bag = append(bag, slices.Repeat([]string{k.name}, k.weight)...)
		}
	}

	random := rand.New(rand.NewPCG(seed, 0))
	var all []fault
	for len(all) < count {
		// Use up one shuffled bag at a time, so that every kind occurs early in a run.
		random.Shuffle(len(bag), func(i, j int) { bag[i], bag[j] = bag[j], bag[i] })
		for _, name := range bag {
			f := fault{Kind: name, Pick: random.Uint64(), Part: random.Float64()}
			with := inBackground[random.IntN(len(inBackground))]
			if random.IntN(4) == 0 && len(only) == 0 && !slices.Contains(inBackground, name) {
				f.With = with
			}
			all = append(all, f)
		}
	}

	return all[:count], nil
}
