package clientcalls

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
)

// mustSucceed has calls whose made-up arguments a node accepts. They cover each kind of answer that a node gives.
var mustSucceed = strings.Fields(`
	PutValue GetValue GetValues DeleteValue DeleteValues DeleteEntry DeleteList DeleteComment PurgeEntry PurgeList Unshare
	AddEntry PatchEntry Entry Entries AllLists LoadValues WithLock Attach Attachment ExportAll Backup ClusterVersion
	Cluster Clock Hash Registry Where Settings RaftLog Session Provider People Tokens NewToken MakeFeed MakeLink ResetPerson
	SetDisplayName Mute DismissPerson Ready Live SignOut`)

// ownWords has the text for each call that refuses the name of a list and a person.
var ownWords = map[string]string{"Backup": "stale", "SetDisplayName": "The admin"}

// WantAllAccepted makes every call at a real cluster, and checks that the client takes no answer for another program's.
// The client must have an admin's session, which the last call ends.
func WantAllAccepted(t *testing.T, c *api.Client) {
	t.Helper()
	waitsForEvent := []string{"Watch", "WatchKey", "WatchKeys", "ClusterEvents"}
	names := slices.DeleteFunc(Names(), func(name string) bool { return name == "SignOut" || slices.Contains(waitsForEvent, name) })

	for _, name := range append(names, "SignOut") {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		word := "w" + strings.ToLower(rand.Text()[:12])
		if err := prepare(ctx, c, name, word); err != nil {
			t.Fatalf("the preparation of %s failed: %v", name, err)
		}
		err := Call(ctx, c, name, cmp.Or(ownWords[name], word))
		cancel()

		failure := api.AsError(err)
		isNodesRefusal := failure != nil && failure.Status != 0
		if err != nil && (!isNodesRefusal || slices.Contains(mustSucceed, name)) {
			t.Errorf("%s failed: %v", name, err)
		}
	}
}

// prepare creates a list and a person with a name. The list is shared with the person. Unless the call takes a lock, the list has
// a to-do with that key and an attached file.
func prepare(ctx context.Context, c *api.Client, call, name string) error {
	_, personErr := c.AddPerson(ctx, api.NewPerson{Name: name})
	shareErr := c.Share(ctx, name, name, "read")
	if slices.Contains([]string{"Lead", "WithLock", "TryWithLock"}, call) {
		return errors.Join(personErr, shareErr)
	}

	put := api.Command{Op: "put", List: name, Key: name, Title: &name}
	_, putErr := c.Apply(ctx, api.Batch{Commands: []api.Command{put}}, api.WriteOptions{})
	_, _, attachErr := c.Attach(ctx, name, 1, name, strings.NewReader(name), api.WriteOptions{})
	return errors.Join(personErr, shareErr, putErr, attachErr)
}
