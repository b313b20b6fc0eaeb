package httpapi

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/server"
	"todod/server/datadir"
	"todod/server/jointoken"
)

func getCluster(req *request, _ *nothing) (api.Cluster, error) {
	c := req.s.node.Cluster()
	if !req.admin {
		return req.addAddress(clusterForNonAdmins(&c)), nil
	}
	out := api.Cluster{ID: c.ID, Leader: c.Leader, Term: c.Term, Commit: c.Commit, Applied: c.Applied, Snapshot: c.Snapshot,
		State: string(c.State), Group: c.Group, Folder: c.Folder, Version: c.Version, Reads: c.Reads, GroupVersion: c.GroupVersion,
		Expect: c.Expect, Sees: c.Sees, Members: make([]api.Member, len(c.Members))}
	out = req.addAddress(out)
	for _, s := range req.s.cfg.Certificates() {
		out.Certificates = append(out.Certificates, api.Certificate{Host: s.Host, Ends: s.Ends.UTC(), Error: s.Error})
	}
	for i, m := range c.Members {
		out.Members[i] = api.Member{ID: m.ID, HTTP: m.HTTP, Raft: m.Raft, Voter: m.Voter, NonVoter: m.NonVoter, Alive: m.Alive,
			LastContactMS: millis(m.Contact), Applied: m.Applied, Version: m.Version, Reads: m.Reads, Disk: string(m.Disk), DiskFree: m.Free}
		out.Members[i].HoldsVersion, out.Members[i].StuckMS = m.Holds, m.Stuck.Milliseconds()
		setUpkeep(&out.Members[i], m.Upkeep)
	}
	if d := c.Diverged; d != nil {
		out.Diverged = &api.Divergence{Index: d.Index, Agreed: d.Agreed, Hashes: map[string]api.Hash{}}
		for id, h := range d.Hashes {
			out.Diverged.Hashes[id] = api.Hash(h)
		}
	}
	return out, nil
}

func setUpkeep(m *api.Member, u server.Upkeep) {
	m.BackupsScheduled, m.BackupError, m.CertificateError, m.CertificateExpired = u.Backups, u.BackupError, u.CertificateError, u.CertificateExpired
	if u.LastBackup != 0 {
		m.LastBackup = time.UnixMilli(u.LastBackup).UTC()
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

func deleteMember(req *request, _ *nothing) (nothing, error) {
	id, err := req.memberID()
	if err != nil {
		return nothing{}, err
	}
	ctx, cancel := req.bounded()
	defer cancel()
	if req.query.is("stolen") {
		return nothing{}, req.s.cfg.RevokeAfter(ctx, func() error { return req.s.node.RemoveStolen(ctx, id, req.principal) })
	}
	return nothing{}, req.s.node.RemoveMember(ctx, id)
}

func postJoin(req *request, in *api.JoinAddr) (nothing, error) {
	switch {
	case in.Token != "":
		if _, err := jointoken.Parse(in.Token); err != nil {
			return nothing{}, &todo.Invalid{Field: "token", Reason: "is incomplete or has a typing error: copy all of what 'todod token' printed"}
		}
		if in.Addr != "" {
			return nothing{}, &todo.Invalid{Field: "addr", Reason: "must not be given with a token"}
		}
	case in.Addr == "":
		return nothing{}, &todo.Invalid{Field: "addr", Reason: "must not be empty: give the address of a member of the cluster to join, or a token"}
	}
	ctx, cancel := req.bounded()
	defer cancel()
	if !in.NonVoter {
		return nothing{}, req.s.node.JoinGroup(ctx, in.Addr+in.Token)
	}
	if n, ok := req.s.node.(nonVoterNode); ok {
		return nothing{}, n.JoinAsNonVoter(ctx, in.Addr+in.Token)
	}
	return nothing{}, problem.New(api.CodeConflict, "this node cannot join as a non-voter")
}

// nonVoterNode is an optional part of Node, which cannot get more methods without breaking its implementations.
type nonVoterNode interface {
	JoinAsNonVoter(ctx context.Context, target string) error
}

var _ nonVoterNode = (*server.Node)(nil)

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
	ctx, cancel := req.bounded()
	defer cancel()
	return req.s.cfg.Setup(ctx, *in)
}

// maxTokenNodes is more than any cluster needs.
const maxTokenNodes = 100

func postToken(req *request, in *api.MakeToken) (api.JoinToken, error) {
	if in.Nodes < 0 || in.Nodes > maxTokenNodes {
		return api.JoinToken{}, &todo.Invalid{Field: "nodes", Reason: fmt.Sprintf("must be from 1 to %d", maxTokenNodes)}
	}
	ctx, cancel := req.bounded()
	defer cancel()
	t, err := req.s.node.CreateToken(ctx, in.Nodes, in.Replace)
	return api.JoinToken{Token: t.Token, Nodes: t.Nodes, Ends: t.Ends.UTC().Truncate(time.Second)}, err
}

func postTransfer(req *request, in *api.Transfer) (nothing, error) {
	if in.To != "" && datadir.CheckID(in.To) != nil {
		return nothing{}, &todo.Invalid{Field: "to", Reason: "must be the id of a node, or empty for any"}
	}
	ctx, cancel := req.bounded()
	defer cancel()
	return nothing{}, req.s.node.Transfer(ctx, in.To)
}

func getRegistry(req *request, _ *nothing) (api.Registry, error) {
	ctx, cancel := req.bounded()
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
