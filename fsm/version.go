package fsm

import (
	"errors"
	"fmt"
	"math"
)

// A cluster has a version: the highest that all its members can read. So a rolling upgrade never logs what a node of the older
// release cannot apply. The version is part of the replicated state. It begins at 1, and a command of the leader raises it. A
// command that needs a higher version is refused before it is proposed, never when it is applied.

// formats lists the commands that this program can apply. formats[t][v-1] is the cluster version required by version v
// of command type t. A new type or version needs a cluster version above that of all earlier releases. Raise MaxVersion
// to match.
var formats = [...][]uint64{
	TypeTerm:     {1},
	TypeSession:  {1},
	TypeTodo:     append([]uint64{1}, testTodo...),
	TypeSweep:    {1},
	TypeMember:   {1},
	TypeMark:     {1},
	TypeRestore:  {1},
	TypeVersion:  {1},
	TypePurge:    {1},
	TypeSettings: {1},
	TypeToken:    {1},
	TypePerson:   {1},
	TypeSignIn:   {1},
	TypeSignOut:  {1},
	TypeSeen:     {1},
	TypeNote:     {1},
	TypeSecret:   {1},
	TypeFire:     {1},
	TypeDelivery: {1},
	TypeTarget:   {1},
	TypeMute:     {1},

	TypePreference: {1},
}

// needs returns the cluster version required to propose the command, or math.MaxUint64 if the command is unknown.
func (c *Command) needs() uint64 {
	if int(c.Type) >= len(formats) || c.Version == 0 || int(c.Version) > len(formats[c.Type]) {
		return math.MaxUint64
	}
	return formats[c.Type][c.Version-1]
}

// CanPropose returns an error unless every member of the cluster can apply the command.
func (r *Replica) CanPropose(c *Command) error {
	version, needs := r.GroupVersion(), c.needs()
	switch {
	case needs <= version:
		return nil
	case needs > r.maxVersion:
		return errors.New("the leader's todod does not know this change")
	}
	return fmt.Errorf("this change needs version %d of the cluster, which is at %d", needs, version)
}

// GroupVersion returns the version of the cluster, from 1.
func (r *Replica) GroupVersion() uint64 { return r.newest().Group }

// TooNew means that the version of a cluster is higher than this program can read. It is an ErrUnknown.
type TooNew struct{ Group, MaxVersion uint64 }

func (e *TooNew) Error() string {
	return fmt.Sprintf("the cluster is at version %d and this todod reads up to %d", e.Group, e.MaxVersion)
}

// Is reports whether target is ErrUnknown.
func (e *TooNew) Is(target error) bool { return target == ErrUnknown }

func tooNew(version, most uint64) error {
	if version <= most {
		return nil
	}
	return &TooNew{Group: version, MaxVersion: most}
}

// applyVersion raises the version of the cluster. A program that cannot read the new version stops here with a clear
// error. A later entry would halt it in any case.
func (r *Replica) applyVersion(v Version) (Result, error) {
	if err := tooNew(v.Group, r.maxVersion); err != nil {
		return Result{}, err
	}
	m := &r.meta
	if v.Group > m.Group {
		m.Group = v.Group
		r.store.FlushOnCommit() // an older program must find the new version if it is started on this folder
	}
	res := r.result(0)
	res.Value = m.Group
	return res, nil
}
