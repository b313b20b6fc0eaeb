package httpapi

import (
	"net/http"

	"todod/httpapi/api"
	"todod/httpapi/openapi"
)

var (
	eventParams = []string{"since"}
	syncParams  = []string{"cursor", "limit", "consistency"}
	added       = api.Change{Rev: 42, Time: then, Items: []api.BatchChange{{Op: "add", List: "bob", ID: 1, Entry: &dentist}}}
)

// streamDoc describes every stream of changes.
const streamDoc = "An event id is EPOCH.REV. After a lost connection continue with it at any node: you get every later change exactly once.\n\n" +
	"Changes are kept for 24 hours and up to 128 MiB (the setting `events_mib`), but always the last 1,000. An older id, or one from before a restore, is answered with 410: " +
	"read the lists again, and follow from the Todod-Index of that answer.\n\n" +
	"The events of a shared list begin at the share, and end with `delete_list`. Changes from cluster version 1 are answered with 410 if your right to them is in doubt.\n\n" +
	"If a node has not reached an id yet, it waits until a leader confirms how far the cluster is. Then an id that does not exist is answered with 400, and a missing leader with 503. " +
	"A quiet stream sends a comment every 10 s, or as `Prefer: heartbeat=N` asks. A client that reads too slowly is disconnected."

var changeRoutes = []route{
	{http.MethodGet, "/v1/events", allChanges, eventParams, about{
		id: "followAll", who: person, does: "Follow the changes of all lists", more: streamDoc, how: follows | indexed, gives: stream{added},
	}},
	{http.MethodGet, "/v1/lists/{list}/events", listChanges, eventParams, about{
		id: "followList", who: person, does: "Follow the changes of a list",
		more: streamDoc + "\n\nAfter a rename, follow the list by its new name: the stream then includes its changes under the old one. An open stream keeps its name.", how: follows | indexed, gives: stream{added},
	}},
	{http.MethodGet, "/v1/lists/{list}/sync", syncList, syncParams, about{
		id: "syncList", who: reader, does: "Read what changed in a list since the last call",
		more: "Without a cursor the answer has all entries, in pages. Every answer has the cursor for the next call. An entry is sent as it is now, however often it changed.\n\nA page ends with the change that reaches `limit`, so it can be longer. A cursor that is too old, or from before a restore, is answered with 410: start again without one. Renaming the list does not matter.",
		how:  reads, gives: api.Synced{List: "bob", Rev: 42, Entries: []api.Entry{dentist}, Gone: []uint64{2}, Cursor: "AQfKc0mDPWpc3gAzLjQy"},
		words: openapi.Words{"?cursor": {Description: "The cursor of the previous answer."}},
	}},
}
