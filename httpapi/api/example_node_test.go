package api_test

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// The node of an example is a process. If these tests imported the server, go mod tidy would fetch its modules for every program
// that uses the client.

// scratch holds the program and the nodes' files.
var scratch string

func TestMain(m *testing.M) {
	var err error
	scratch, err = os.MkdirTemp("", "todod-examples-")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(scratch)
	m.Run()
}

// program builds todod and returns its path.
var program = sync.OnceValue(func() string {
	if err := localnode.Build(scratch); err != nil {
		log.Fatal(err)
	}
	return filepath.Join(scratch, "todod")
})

// connect starts an empty node and returns a client of it.
func connect() (client *api.Client, stop func()) {
	dir, err := os.MkdirTemp(scratch, "node-")
	if err != nil {
		log.Fatal(err)
	}
	todod := program()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	nodes, err := localnode.StartCluster(ctx, todod, dir, 1)
	if err != nil {
		log.Fatal(err)
	}
	return nodes[0].Client(), nodes[0].Kill
}
