package raftlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"todod/fsm/machine"
	"todod/server/internal/remedy"
	"todod/server/nodeerr"
	"todod/server/raft/raftlog/segment"
)

// The formats of the log. A program refuses a format above its own.
const (
	firstVersion = 1 // of a new log, since its cluster may still go back to an older program
	version      = 2 // a vote is one row; see RaiseFormat
)

// owner identifies the data folder that a log belongs to. In any other folder its votes would count for the wrong node.
type owner struct {
	Version   int    `json:"version"`
	Folder    string `json:"folder"`
	ClusterID string `json:"group"`
}

// String returns the owner as stored in segment headers.
func (o owner) String() string { return o.Folder + " " + o.ClusterID }

// owner returns the owner of the log, or raftboltdb.ErrKeyNotFound for a new log.
func (l *Log) owner() (o owner, err error) {
	var b []byte
	err = catchBoltPanic(func() (err error) { b, err = l.bolt.Get(ownerKey); return err })
	if err == nil && json.Unmarshal(b, &o) != nil {
		err = fmt.Errorf("the owner of the log: %w", machine.ErrDamaged)
	}
	return o, err
}

// Claim checks that the log belongs to a data folder and a cluster. If fresh is set, a log without an owner gets this
// one; only then can it take entries. The error is an *nodeerr.Exit.
func (l *Log) Claim(folder, clusterID string, fresh bool) error {
	want := owner{firstVersion, folder, clusterID}
	got, err := l.owner()
	switch {
	case fresh && errors.Is(err, raftboltdb.ErrKeyNotFound):
		return l.create(want)
	case err != nil, got.Version < firstVersion:
		return nodeerr.Exitf(nodeerr.ExitUnknownEntry, "the log is damaged: %s", remedy.ResetAdvice)
	case got.Version > version:
		return nodeerr.Exitf(nodeerr.ExitFolderRefused,
			"the log was written by a newer todod (format %d, this one reads up to %d): run that version",
			got.Version, version)
	case got.String() != want.String():
		return foreignExit()
	}
	l.hard.wholeVotes.Store(got.Version == version)
	return nil
}

// RaiseFormat gives a claimed log the newest format, which older programs refuse.
func (l *Log) RaiseFormat() error {
	o, err := l.owner()
	if err != nil || o.Version == version {
		return err
	}
	o.Version = version
	if err := l.writeOwner(o, "log: raised the format"); err != nil {
		return err
	}
	l.hard.wholeVotes.Store(true)
	return nil
}

func foreignExit() *nodeerr.Exit {
	return nodeerr.Exitf(nodeerr.ExitFolderRefused,
		"raft.db or a file of the log belongs to another data folder: put the right file back, or reset the node: %s", remedy.ResetAdvice)
}

// create creates the segments of a new log. Segments without an owner in raft.db were left by a crash and hold nothing.
func (l *Log) create(o owner) error {
	if err := os.RemoveAll(l.folder()); err != nil {
		return Exit(err)
	}
	if err := l.openSegments(o, segment.Options{Create: true}); err != nil {
		return Exit(err)
	}
	return l.writeOwner(o, "log: claimed")
}

func (l *Log) writeOwner(o owner, step string) error {
	b, err := json.Marshal(o)
	if err != nil {
		return err
	}
	err = l.write("write the owner", func() error { return l.put(ownerKey, b) })
	l.opt.Step(step)
	return err
}
