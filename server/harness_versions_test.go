package server

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
)

// versionSim is a sim whose nodes are programs that support different cluster versions.
type versionSim struct {
	*sim
	program map[string]uint64
}

func newVersionSim(t *testing.T) *versionSim { return &versionSim{newSim(t), map[string]uint64{}} }

// The cluster versions of three simulated releases.
const (
	oldVersion = fsm.MinVersion + iota
	nextVersion
	laterVersion
)

// withVersions runs a test with a cluster of three programs that support oldVersion.
func withVersions(t *testing.T, test func(v *versionSim)) { withProgramsOf(t, oldVersion, test) }

// withProgramsOf runs a test with a cluster of three programs that support the cluster versions up to reads.
func withProgramsOf(t *testing.T, maxVersion uint64, test func(v *versionSim)) {
	synctest.Test(t, func(t *testing.T) {
		v := newVersionSim(t)
		for i := 1; i <= 3; i++ {
			if err := v.startWithVersion(fmt.Sprintf("n%d", i), maxVersion); err != nil {
				t.Fatal(err)
			}
		}
		v.awaitVoters(3)
		test(v)
	})
}

// startWithVersion starts a node with a program that supports the cluster versions up to reads.
func (v *versionSim) startWithVersion(id string, maxVersion uint64) error {
	v.program[id] = maxVersion
	_, err := v.start(id, func(c *Config) {
		c.otherMaxVersion = maxVersion
		if id != "n1" {
			c.Join = []string{"n1:80", "n2:80"}
		}
	})
	return err
}

// restartWithVersion crashes a node, and starts it with a program that supports the cluster versions up to reads.
func (v *versionSim) restartWithVersion(id string, maxVersion uint64) {
	v.t.Helper()
	v.crash(id)
	if err := v.startWithVersion(id, maxVersion); err != nil {
		v.t.Fatal(err)
	}
}

// clusterVersion returns the leader's cluster version once the replicas are equal.
func (v *versionSim) clusterVersion() uint64 {
	v.t.Helper()
	v.awaitEqualReplicas()
	return v.leader().Cluster().ClusterVersion
}

// wantVersionStays checks that the cluster version stays the same for a while.
func (v *versionSim) wantVersionStays(version uint64, why string) {
	v.t.Helper()
	time.Sleep(15 * time.Second)
	if got := v.clusterVersion(); got != version {
		v.t.Fatalf("%s: the cluster is at version %d, want %d", why, got, version)
	}
}

// awaitVersion waits until the cluster has a version, and the replicas are equal.
func (v *versionSim) awaitVersion(version uint64) {
	v.t.Helper()
	v.await(fmt.Sprint("version ", version), func() bool {
		l := v.leader()
		return l != nil && l.Cluster().ClusterVersion == version
	})
	if got := v.clusterVersion(); got != version {
		v.t.Errorf("the others are at version %d, want %d", got, version)
	}
}

// wantAddsSucceed adds one entry at each of the nodes, and reports every error.
func (v *versionSim) wantAddsSucceed(ids ...string) {
	v.t.Helper()
	for _, id := range ids {
		if _, err := v.add(id, "bob", WriteOptions{}); err != nil {
			v.t.Errorf("add at %s: %v", id, err)
		}
	}
}
