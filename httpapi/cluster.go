package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/https"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
	"todod/server"
	"todod/server/datadir"
	"todod/server/jointoken"
)

var membersDeprecated = time.Date(2026, 12, 25, 0, 0, 0, 0, time.UTC)

var hash = api.Hash{Index: 105, Chain: "9f86d081884c7d65", Set: "2c26b46b68ffc68f"}

// nodeID describes {id} in paths of the cluster.
var nodeID = openapi.Words{"id": {
	Description: "The id of a node: 1 to 64 of A-Za-z0-9._-, not starting with a dot.",
	MinLength:   1,
	MaxLength:   64,
	Examples:    []any{"n2"},
}}

var n1 = api.Member{
	ID:       "n1",
	HTTP:     "10.0.0.1:5454",
	Raft:     "10.0.0.1:7454",
	Voter:    true,
	Applied:  105,
	Version:  "1.0.0",
	Reads:    2,
	Disk:     "ok",
	DiskFree: 20 << 30,
}

var clusterRoutes = []route{
	{http.MethodGet, "/v1/cluster", accept(getCluster), nil, about{
		id: "getCluster", who: person, does: "Read the state of the cluster as this node sees it",
		gives: api.Cluster{
			ID:           "n1",
			Leader:       "n1",
			Term:         3,
			Commit:       105,
			Applied:      105,
			State:        "member",
			Group:        "k4x7",
			Folder:       "42955d5f",
			Version:      "1.0.0",
			Reads:        2,
			GroupVersion: 2,
			Members:      []api.Member{n1},
		},
	}},
	{http.MethodDelete, "/v1/cluster/members/{id}", accept(deleteMember), []string{"stolen"}, about{
		id:    "removeMember",
		who:   admin,
		does:  "Remove a node from the cluster permanently",
		how:   forwarded,
		words: nodeID,
		fails: []api.Code{api.CodeConflict, api.CodeNotFound},
	}},
	{http.MethodPost, "/v1/cluster/members/{id}/promote", accept(promoteMember), nil, about{
		id:    "promoteMember",
		who:   admin,
		does:  "Give a vote to a node that joined as a non-voter",
		more:  "The node gets its vote once it is up and has caught up.",
		how:   forwarded,
		words: nodeID,
		fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodPost, "/v1/cluster/join", accept(postJoin), nil, about{
		id: "joinGroup", who: admin, does: "Make this node, which must be empty, join another cluster",
		how: forwarded, body: api.JoinAddr{Addr: "10.0.0.1:5454"}, fails: []api.Code{api.CodeConflict},
	}},
	{http.MethodPost, "/v1/cluster/setup", accept(postSetup), nil, about{
		id:   "setup",
		who:  admin,
		does: "Let other machines use this node",
		more: "`todod setup` and `todod join` call this. " +
			"It works through the node's admin socket alone. " +
			"The node starts again if its addresses change.",
		body:  api.Setup{Host: "todo.example"},
		gives: api.Addresses{HTTP: "https://todo.example", Raft: "203.0.113.7:7454", Restarts: true},
		fails: []api.Code{api.CodeConflict},
	}},
	{http.MethodPost, "/v1/cluster/tokens", accept(postToken), nil, about{
		id:    "makeToken",
		who:   admin,
		does:  "Make a token with which new nodes join the cluster",
		more:  "It ends after an hour. The secret in it is shown only once.",
		how:   forwarded,
		body:  api.MakeToken{Nodes: 2},
		gives: api.JoinToken{Token: "todod1-mfrggzdfmy2tqnrz", Nodes: 2, Ends: time.Date(2026, 12, 18, 10, 0, 0, 0, time.UTC)},
		fails: []api.Code{api.CodeNotFound, api.CodeConflict},
	}},
	{http.MethodPost, "/v1/cluster/transfer", accept(postTransfer), nil, about{
		id:    "transferLeadership",
		who:   admin,
		does:  "Transfer leadership to another node",
		how:   forwarded,
		body:  api.Transfer{To: "n2"},
		fails: []api.Code{api.CodeConflict, api.CodeNotFound},
	}},
	{http.MethodGet, "/v1/registry", accept(getRegistry), nil, about{
		id: "getRegistry", who: admin, does: "Read the list processes that run on the leader",
		how: forwarded, gives: api.Registry{Leader: "n1", Processes: []api.Process{{List: "bob", Started: exampleTime, Handled: 12}}},
	}},
	{http.MethodGet, "/v1/registry/{list}", accept(getWhere), nil, about{
		id:    "whereIs",
		who:   admin,
		does:  "Find the node on which the process of a list runs",
		more:  "The answer is what this node knows, without asking another.",
		gives: api.Where{List: "bob", Node: "n1"},
	}},
	{http.MethodGet, "/v1/hash", accept(getHash), nil, about{
		id: "getHash", who: admin, does: "Read the hashes of this node's data, to compare nodes", gives: hash,
	}},
	{http.MethodPost, "/v1/cluster/members", postMember, nil, about{
		id: "addMember", who: anyone, does: "Add a node that has no key to the cluster",
		more:       "This is always refused, because the members could not recognise such a node. Use `todod join`.",
		deprecated: &deprecation{since: membersDeprecated, until: membersDeprecated.Add(noticePeriod), instead: "joinGroup"},
		status:     http.StatusGone, fails: []api.Code{api.CodeGone},
	}},
}

var clusterWords = openapi.Words{
	"holds_version": {Description: "The member runs with --hold-version, so the version of the cluster does not rise."},
	"stuck_ms": {Description: "For how many milliseconds the member has made no progress applying the log. " +
		"Absent below 5 seconds."},
	"Cluster.id": {Description: "The id of the node that answers."},
	"Member.id":  {Description: "The id of the node."},
	"Join.id": {
		Description: "The id of the node: 1 to 64 of A-Za-z0-9._-, not starting with a dot.",
		MinLength:   1,
		MaxLength:   64,
	},
	"leader":   {Description: "The id of the leader, or \"\" if none is known."},
	"term":     {Description: "The Raft term."},
	"commit":   {Description: "The index of the last committed log entry that this node knows of."},
	"applied":  {Description: "The index of the last log entry that the node applied."},
	"snapshot": {Description: "The index of the last log entry in the newest snapshot of the node."},
	"state":    {Description: "Whether the node belongs to a cluster.", Enum: []any{"empty", "joining", "member", "repairing"}},
	"host": {Description: "The host name or IP address that people use for the cluster. " +
		"By default the node chooses an address."},
	"port":     {Description: "The port for HTTPS, 443 by default."},
	"proxies":  {Description: "IP addresses or networks of proxies that speak HTTPS in place of the node."},
	"restarts": {Description: "Whether the node starts again with these addresses."},
	"closed": {Description: "A public address to which the host name leads, if other nodes cannot reach this one there. " +
		"Left out if there is none."},
	"certificates":        {Description: "The certificates that this node gets by ACME for public names and addresses."},
	"error":               {Description: "Why the last attempt failed."},
	"ca":                  {Description: "The SHA-256 fingerprint of the certificate at /ca.pem, in hex. Left out if there is none."},
	"group":               {Description: "The id of the cluster."},
	"folder":              {Description: "The id of the node's data folder."},
	"version":             {Description: "The version of the program."},
	"reads":               {Description: "The highest cluster version that the node can read."},
	"expect":              {Description: "How many nodes wait for each other to create the cluster."},
	"sees":                {Description: "Which of them this node has reached."},
	"members":             {Description: "The nodes of the cluster."},
	"group_version":       {Description: "The version that the cluster has agreed on, or 0 before there is a cluster."},
	"diverged":            {Description: "Set if nodes have different data and no majority agrees."},
	"index":               {Description: "An index in the log."},
	"agreed":              {Description: "The last log entry at which this node agreed with a majority, or 0 if it knows of none."},
	"hashes":              {Description: "Hashes by node."},
	"http":                {Description: "The address for clients: HOST:PORT, or https://HOST if they must use HTTPS."},
	"raft":                {Description: "The address for other nodes, HOST:PORT."},
	"backups_scheduled":   {Description: "The node makes scheduled backups."},
	"last_backup":         {Description: "When it made its last good scheduled backup, in UTC."},
	"last_backup_entries": {Description: "How many entries that backup has. Absent for none, and from older members."},
	"private_targets":     {Description: "Whether the member runs with --private-targets. Absent if that is not known."},
	"last_off_site":       {Description: "When its --backup-command last succeeded, in UTC."},
	"foreign_backups": {
		Description: "How many scheduled backups of other clusters are in its backup folder. todod never deletes them.",
	},
	"backup_error":        {Description: "Why its last scheduled backup or off-site copy failed. Absent after a good one."},
	"certificate_error":   {Description: "Which of its certificates has expired or is not being renewed, and why."},
	"certificate_expired": {Description: "One of its certificates has expired."},
	"certificate_missing": {Description: "One of its names has no certificate, and the order has failed."},
	"non_voter":           {Description: "The node is a full copy that gets no vote until it is promoted."},
	"voter":               {Description: "Whether the node votes."},
	"alive":               {Description: "Whether the node responds. null if not known."},
	"last_contact_ms":     {Description: "Milliseconds since the last contact, or -1 for never."},
	"disk": {
		Description: "The state of its disk: ok, slow, low or stalled. \"\" if not known, as for a member that is down.",
	},
	"reclaimable_bytes": {Description: "About how many bytes a restart of the member would free, because its data file is mostly empty. " +
		"Absent below 16 MiB."},
	"disk_free_bytes": {Description: "Free bytes on its disk, or 0 if not known."},
	"addr":            {Description: "The HTTP address of a member of the cluster to join, as HOST:PORT."},
	"token":           {Description: "A join token from `todod token`."},
	"nodes":           {Description: "How many nodes the token admits. Default: enough for a cluster of three, at least one."},
	"replace":         {Description: "The id of a member that the new node replaces. It is removed, and the new node may take its id."},
	"ends":            {Description: "When the token ends, in UTC."},
	"to":              {Description: "The id of the new leader, or \"\" for any voter."},
	"processes":       {Description: "The running list processes."},
	"started":         {Description: "When it started, in UTC."},
	"handled":         {Description: "How many commands it has handled."},
	"waiting":         {Description: "How many commands wait in its mailbox."},
	"node":            {Description: "The id of a node."},
	"chain":           {Description: "The hash of everything that was applied."},
	"set":             {Description: "The hash of everything that is stored."},
	"?stolen": {
		Type:        truth,
		Description: "Somebody else may have the node's disk: end all sessions, tokens and links, and the secret of --secret-file.",
	},
}

// getCluster returns the state of the cluster as this node sees it. Only admins get the details.
// Reads is the highest cluster version that a node supports, and GroupVersion the one in use. Expect and Sees show the
// progress of --bootstrap-expect.
func getCluster(req *request, _ *nothing) (api.Cluster, error) {
	status := req.s.node.Cluster()
	if !req.isAdmin {
		return req.addAddress(clusterForNonAdmins(&status)), nil
	}

	out := api.Cluster{
		ID:           status.ID,
		Leader:       status.Leader,
		Term:         status.Term,
		Commit:       status.Commit,
		Applied:      status.Applied,
		Snapshot:     status.Snapshot,
		State:        string(status.State),
		Group:        status.Group,
		Folder:       status.Folder,
		Version:      status.Version,
		Reads:        status.Reads,
		GroupVersion: status.GroupVersion,
		Expect:       status.Expect,
		Sees:         status.Sees,
		Members:      make([]api.Member, len(status.Members)),
	}
	out = req.addAddress(out)
	addDiagnosis(&out, req.s.node)
	if status.GroupVersion >= commentsVersion { // attachments need the same cluster version as comments
		out.Attachments = req.attachmentUsage()
	}

	for _, cert := range req.s.cfg.Certificates() {
		out.Certificates = append(out.Certificates, api.Certificate{Host: cert.Host, Ends: cert.Ends.UTC(), Error: cert.Error})
	}

	for i, member := range status.Members {
		out.Members[i] = api.Member{
			ID:            member.ID,
			HTTP:          member.HTTP,
			Raft:          member.Raft,
			Voter:         member.Voter,
			NonVoter:      member.NonVoter,
			Alive:         member.Alive,
			LastContactMS: millis(member.Contact),
			Applied:       member.Applied,
			Version:       member.Version,
			Reads:         member.Reads,
			Disk:          string(member.Disk),
			DiskFree:      member.Free,
		}
		out.Members[i].HoldsVersion = member.Holds
		out.Members[i].StuckMS = member.Stuck.Milliseconds()
		out.Members[i].Reclaimable = member.Report.Reclaimable
		setUpkeep(&out.Members[i], member.Upkeep)
		if reach := member.Report.Targets; reach != "" { // whether it runs with --private-targets; "" means unknown
			out.Members[i].PrivateTargets = new(reach == "private")
		}
	}

	if diverged := status.Diverged; diverged != nil { // the replicas have different hashes at one log index
		out.Diverged = &api.Divergence{Index: diverged.Index, Agreed: diverged.Agreed, Hashes: map[string]api.Hash{}}
		for id, h := range diverged.Hashes {
			out.Diverged.Hashes[id] = api.Hash(h)
		}
	}
	return out, nil
}

// setUpkeep copies the state of a member's backups and certificates into its API form. A time of 0 means never.
func setUpkeep(member *api.Member, upkeep server.Upkeep) {
	member.BackupsScheduled = upkeep.Backups
	member.BackupError = upkeep.BackupError
	member.CertificateError = upkeep.CertificateError
	member.CertificateExpired = upkeep.CertificateExpired
	member.CertificateMissing = upkeep.CertificateMissing
	member.ForeignBackups = upkeep.ForeignBackups
	member.LastBackupEntries = upkeep.LastEntries
	if upkeep.LastBackup != 0 {
		member.LastBackup = time.UnixMilli(upkeep.LastBackup).UTC()
	}
	if upkeep.LastOffSite != 0 {
		member.LastOffSite = time.UnixMilli(upkeep.LastOffSite).UTC()
	}
}

// clusterForNonAdmins returns the status for non-admins: just enough for the web page to fail over to another node.
func clusterForNonAdmins(c *server.Cluster) api.Cluster {
	out := api.Cluster{ID: c.ID, Leader: c.Leader, State: string(c.State), Version: c.Version, Members: make([]api.Member, len(c.Members))}
	for i, m := range c.Members {
		out.Members[i] = api.Member{ID: m.ID, HTTP: m.HTTP, Voter: m.Voter, Alive: m.Alive, LastContactMS: millis(m.Contact)}
	}
	return out
}

// memberID returns the node that the path names.
func (req *request) memberID() (string, error) {
	id, err := url.PathUnescape(req.vars.id)
	if err != nil || datadir.CheckID(id) != nil {
		return "", &todo.Invalid{Field: "id", Reason: "must be the id of a node"}
	}
	return id, nil
}

func promoteMember(req *request, _ *nothing) (nothing, error) {
	id, err := req.memberID()
	if err == nil {
		_, err = req.changeAccounts(fsm.Promote{ID: id}, req.principal)
	}
	return nothing{}, err
}

// deleteMember removes the node in the path from the cluster. With stolen=true it also revokes what a thief could find on
// that node's disk: first sessions, tokens and links, and then the public certificates.
func deleteMember(req *request, _ *nothing) (nothing, error) {
	id, err := req.memberID()
	if err != nil {
		return nothing{}, err
	}
	stolen := req.query.isTrue("stolen")
	if err := req.query.err; err != nil {
		return nothing{}, err
	}

	ctx, cancel := req.timeoutContext()
	defer cancel()
	if stolen {
		return nothing{}, req.s.cfg.RevokeAfter(ctx, func() error { return req.s.node.RemoveStolen(ctx, id, req.principal) })
	}
	return nothing{}, req.s.node.RemoveMember(server.WithPrincipal(ctx, req.principal), id)
}

// postJoin makes this node join another cluster, which the request names by a join token or by a member's address.
func postJoin(req *request, in *api.JoinAddr) (nothing, error) {
	switch {
	case in.Token != "":
		if _, err := jointoken.Parse(in.Token); err != nil {
			return nothing{}, &todo.Invalid{
				Field:  "token",
				Reason: "is incomplete or has a typing error: copy all of what 'todod token' printed",
			}
		}
		if in.Addr != "" {
			return nothing{}, &todo.Invalid{Field: "addr", Reason: "must not be given with a token"}
		}
	case in.Addr == "":
		return nothing{}, &todo.Invalid{
			Field:  "addr",
			Reason: "must not be empty: give the address of a member of the cluster to join, or a token",
		}
	}

	ctx, cancel := req.timeoutContext()
	defer cancel()
	target := in.Addr + in.Token // exactly one of them is set
	if !in.NonVoter {
		return nothing{}, req.s.node.JoinGroup(ctx, target)
	}
	if n, ok := req.s.node.(nonVoterNode); ok {
		return nothing{}, n.JoinAsNonVoter(ctx, target)
	}
	return nothing{}, problem.New(api.CodeConflict, "this node cannot join as a non-voter")
}

// nonVoterNode is an optional part of Node, which cannot get more methods without breaking its implementations.
type nonVoterNode interface {
	JoinAsNonVoter(ctx context.Context, target string) error
}

var _ nonVoterNode = (*server.Node)(nil)

// postSetup validates and applies new addresses of this node, for 'todod setup' and 'todod join'.
func postSetup(req *request, in *api.Setup) (out api.Addresses, err error) {
	if !fromAdminSocket(req.r) || req.s.cfg.Setup == nil {
		return out, problem.New(api.CodeForbidden, "this works only on the node's own machine: run 'todod setup' there, as root")
	}

	for _, p := range in.Proxies {
		if _, err := ParseProxy(p); err != nil {
			return out, &todo.Invalid{Field: "proxies", Reason: err.Error()}
		}
	}
	if in.Port < 0 || in.Port > 65535 {
		return out, &todo.Invalid{Field: "port", Reason: "must be from 1 to 65535"}
	}
	if in.Host != "" && CheckHost(in.Host) != nil {
		return out, &todo.Invalid{Field: "host", Reason: CheckHost(in.Host).Error()}
	}

	ctx, cancel := req.timeoutContext()
	defer cancel()
	// Without a join token this is 'todod setup', which may wait for a DNS provider beyond the usual time limit.
	if in.Token == "" {
		limit := req.s.cfg.RequestTimeout + https.DNSTime(0)
		ctx, cancel = context.WithTimeout(req.r.Context(), limit)
		defer cancel()
		_ = req.control().SetWriteDeadline(time.Now().Add(limit + writeTimeout))
	}
	return req.s.cfg.Setup(ctx, *in)
}

// maxTokenNodes is more than any cluster needs.
const maxTokenNodes = 100

func postToken(req *request, in *api.MakeToken) (api.JoinToken, error) {
	if in.Nodes < 0 || in.Nodes > maxTokenNodes {
		return api.JoinToken{}, &todo.Invalid{Field: "nodes", Reason: fmt.Sprintf("must be from 1 to %d", maxTokenNodes)}
	}
	ctx, cancel := req.timeoutContext()
	defer cancel()
	t, err := req.s.node.CreateToken(server.WithPrincipal(ctx, req.principal), in.Nodes, in.Replace)
	return api.JoinToken{Token: t.Token, Nodes: t.Nodes, Ends: t.Ends.UTC().Truncate(time.Second)}, err
}

func postTransfer(req *request, in *api.Transfer) (nothing, error) {
	if in.To != "" && datadir.CheckID(in.To) != nil {
		return nothing{}, &todo.Invalid{Field: "to", Reason: "must be the id of a node, or empty for any"}
	}
	ctx, cancel := req.timeoutContext()
	defer cancel()
	return nothing{}, req.s.node.Transfer(ctx, in.To)
}

// getRegistry returns the list processes that run on the leader.
func getRegistry(req *request, _ *nothing) (api.Registry, error) {
	ctx, cancel := req.timeoutContext()
	defer cancel()
	reg, err := req.s.node.Registry(ctx)
	if err != nil {
		return api.Registry{}, err
	}
	out := api.Registry{Leader: reg.Leader, Processes: make([]api.Process, len(reg.Processes))}
	for i, p := range reg.Processes {
		out.Processes[i] = api.Process{List: p.List, Started: p.Started.UTC(), Handled: p.Handled, Waiting: p.Waiting}
	}
	return out, nil
}

func getWhere(req *request, _ *nothing) (api.Where, error) {
	node, alive := req.s.node.Where(req.list)
	return api.Where{List: req.list, Node: node, Alive: alive}, nil
}

func getHash(req *request, _ *nothing) (api.Hash, error) {
	h := req.s.node.Hash()
	return api.Hash(h), nil
}

// postMember answers a node of format 0 that asks to join.
func postMember(*request) error {
	return problem.New(api.CodeGone, "a node without a key cannot join: install this version of todod on it, then run 'todod join' there")
}
