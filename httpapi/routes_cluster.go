package httpapi

import (
	"net/http"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/openapi"
)

// nodeID describes {id} in paths of the cluster.
var nodeID = openapi.Words{"id": {Description: "The id of a node: 1 to 64 of A-Za-z0-9._-, not starting with a dot.", MinLength: 1, MaxLength: 64, Examples: []any{"n2"}}}

var n1 = api.Member{ID: "n1", HTTP: "10.0.0.1:5454", Raft: "10.0.0.1:7454", Voter: true, Applied: 105, Version: "1.0.0", Reads: 2, Disk: "ok", DiskFree: 20 << 30}

var clusterRoutes = []route{
	{http.MethodGet, "/v1/cluster", accept(getCluster), nil, about{
		id: "getCluster", who: person, does: "Read the state of the cluster as this node sees it",
		gives: api.Cluster{ID: "n1", Leader: "n1", Term: 3, Commit: 105, Applied: 105, State: "member", Group: "k4x7", Folder: "42955d5f", Version: "1.0.0", Reads: 2, GroupVersion: 2, Members: []api.Member{n1}},
	}},
	{http.MethodDelete, "/v1/cluster/members/{id}", accept(deleteMember), []string{"stolen"}, about{
		id: "removeMember", who: admin, does: "Remove a node from the cluster permanently", how: forwarded, words: nodeID, fails: []api.Code{api.CodeConflict, api.CodeNotFound},
	}},
	{http.MethodPost, "/v1/cluster/members/{id}/promote", accept(promoteMember), nil, about{
		id: "promoteMember", who: admin, does: "Give a vote to a node that joined as a non-voter", more: "The node gets its vote once it is up and has caught up.",
		how: forwarded, words: nodeID, fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodPost, "/v1/cluster/join", accept(postJoin), nil, about{
		id: "joinGroup", who: admin, does: "Make this node, which must be empty, join another cluster",
		how: forwarded, body: api.JoinAddr{Addr: "10.0.0.1:5454"}, fails: []api.Code{api.CodeConflict},
	}},
	{http.MethodPost, "/v1/cluster/setup", accept(postSetup), nil, about{
		id: "setup", who: admin, does: "Let other machines use this node", more: "`todod setup` and `todod join` call this. It works through the node's admin socket alone. The node starts again if its addresses change.",
		body: api.Setup{Host: "todo.example"}, gives: api.Addresses{HTTP: "https://todo.example", Raft: "203.0.113.7:7454", Restarts: true}, fails: []api.Code{api.CodeConflict},
	}},
	{http.MethodPost, "/v1/cluster/tokens", accept(postToken), nil, about{
		id: "makeToken", who: admin, does: "Make a token with which new nodes join the cluster", more: "It ends after an hour. The secret in it is shown only once.",
		how: forwarded, body: api.MakeToken{Nodes: 2}, gives: api.JoinToken{Token: "todod1-mfrggzdfmy2tqnrz", Nodes: 2, Ends: time.Date(2026, 12, 18, 10, 0, 0, 0, time.UTC)}, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPost, "/v1/cluster/transfer", accept(postTransfer), nil, about{
		id: "transferLeadership", who: admin, does: "Transfer leadership to another node", how: forwarded, body: api.Transfer{To: "n2"}, fails: []api.Code{api.CodeConflict, api.CodeNotFound},
	}},
	{http.MethodGet, "/v1/cluster/settings", getSettings, readParams, about{
		id: "getSettings", who: admin, does: "Read the settings of the cluster", how: reads, gives: api.Settings{TrashDays: 30, EventsMiB: 128},
	}},
	{http.MethodPatch, "/v1/cluster/settings", accept(patchSettings), nil, about{
		id: "patchSettings", who: admin, does: "Change the settings of the cluster", more: "Settings that you leave out stay as they are.",
		how: forwarded, body: patch{"SettingsPatch", api.Settings{}, map[string]any{"trash_days": 90}}, gives: api.Settings{TrashDays: 90, EventsMiB: 128}, fails: []api.Code{api.CodeVersion, api.CodeClock, api.CodeStorage},
	}},
	{http.MethodGet, "/v1/cluster/events", clusterEvents, nil, about{
		id: "clusterEvents", who: person, does: "Follow what happens in the cluster, as this node sees it",
		more:  "Kinds include node_down, node_up, leader_changed, member_added and member_removed.",
		gives: stream{api.Event{Type: "node_down", Node: "n2", Term: 3, Time: then}}, fails: []api.Code{api.CodeOverloaded},
	}},
	{http.MethodGet, "/v1/registry", accept(getRegistry), nil, about{
		id: "getRegistry", who: admin, does: "Read the list processes that run on the leader",
		how: forwarded, gives: api.Registry{Leader: "n1", Processes: []api.Process{{List: "bob", Started: then, Handled: 12}}},
	}},
	{http.MethodGet, "/v1/registry/{list}", accept(getWhere), nil, about{
		id: "whereIs", who: admin, does: "Find the node on which the process of a list runs", more: "The answer is what this node knows, without asking another.",
		gives: api.Where{List: "bob", Node: "n1"},
	}},
	{http.MethodGet, "/v1/backup", getBackup, readParams, about{
		id: "backup", who: admin, does: "Download a backup of all lists", how: reads, gives: formats{"application/octet-stream": ""}, fails: []api.Code{api.CodeStorage},
	}},
	{http.MethodPost, "/v1/restore", postRestore, []string{"foreign"}, about{
		id: "restore", who: admin, does: "Replace all lists with those of a backup", more: "A restore begins a new epoch: older entity tags and cursors are refused.",
		how: forwarded | indexed, body: formats{"application/octet-stream": ""}, gives: api.Restored{Epoch: 8, Rev: 42, Lists: 1, Entries: 1, Group: "k4x7", Made: then},
		fails: []api.Code{api.CodeConflict, api.CodeStorage, api.CodeVersion},
	}},
	{http.MethodGet, "/v1/hash", accept(getHash), nil, about{
		id: "getHash", who: admin, does: "Read the hashes of this node's data, to compare nodes", gives: hash,
	}},
}
