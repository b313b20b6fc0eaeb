package kv_test

import (
	"context"
	"crypto/rand"
	"log"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/httpapi/api/kv"
)

var (
	scratch string          // holds the program and the node's files
	node    *localnode.Node // nil until an example needs it
)

func TestMain(m *testing.M) {
	var err error
	scratch, err = os.MkdirTemp("", "todod-kv-")
	check(err)
	defer os.RemoveAll(scratch)

	m.Run()
	if node != nil {
		node.Kill()
	}
}

var startNode = sync.OnceFunc(func() {
	check(localnode.Build(scratch))
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	nodes, err := localnode.StartCluster(ctx, filepath.Join(scratch, "todod"), scratch, 1)
	check(err)
	node = nodes[0]
})

// newStore returns an empty store at a real node.
func newStore() *kv.Store {
	startNode()
	return kv.New(node.Client(), rand.Text())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
