package consensus

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
	"todod/server/datadir"
	"todod/server/dial"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/joining"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// clusterChange is a change of the cluster. Exactly one field beside Principal is set.
type clusterChange struct {
	Add      *joining.Request `json:"add,omitempty"`
	Remove   string           `json:"remove,omitempty"`
	Transfer *string          `json:"transfer,omitempty"`
	Token    *fsm.JoinToken   `json:"token,omitempty"`

	Principal string `json:"principal,omitempty"` // who asks for the change
}

// AddMember asks the leader to add a node as a non-voter, or to change a member's addresses. The leader promotes a new member once
// it has caught up, unless req.NonVoter.
func (g *Group) AddMember(ctx context.Context, req joining.Request) error {
	return g.changeCluster(ctx, clusterChange{Add: &req})
}

// RemoveMember asks the leader to remove a node permanently.
func (g *Group) RemoveMember(ctx context.Context, id string) error {
	return g.changeCluster(ctx, clusterChange{Remove: id})
}

// Transfer asks the leader to transfer leadership to a voter, "" for any.
func (g *Group) Transfer(ctx context.Context, to string) error {
	return g.changeCluster(ctx, clusterChange{Transfer: &to})
}

// AddToken asks the leader to record a join token.
func (g *Group) AddToken(ctx context.Context, t fsm.JoinToken) error {
	return g.changeCluster(ctx, clusterChange{Token: &t})
}

// changeCluster sends a change to the leader, and retries until a leader answers. Every change is safe to repeat.
func (g *Group) changeCluster(ctx context.Context, change clusterChange) error {
	ctx, cancel := g.withRequestTimeout(ctx)
	defer cancel()
	change.Principal = principalOf(ctx)

	mayBeApplied := false
	for {
		leader, err := g.awaitLeader(ctx)
		noLeader := err != nil
		switch {
		case noLeader: // the wait has failed, so this was the last attempt
		case leader.local != nil:
			err = leader.local.changeCluster(ctx, change)
		default:
			err = calls.Do(ctx, g.port.Client(leader.id), calls.Admin, change, nil)
		}
		if err == nil {
			return nil
		}

		failure := nodeerr.As(err)
		mayBeApplied = mayBeApplied || failure.Outcome == nodeerr.Unknown
		if noLeader || !failure.Retryable() || !tick.Wait(ctx, roundPause) {
			if mayBeApplied {
				failure = nodeerr.HalfDone(failure) // whatever the last attempt returned
			}
			return failure.WithLeader(g.LeaderID())
		}
	}
}

// HoldMembers keeps the members and the cluster's version as they are until release is called. It waits for a change in progress.
func (l *Leadership) HoldMembers(ctx context.Context) (release func(), err error) {
	select {
	case l.changing <- struct{}{}:
		return func() { <-l.changing }, nil
	case <-ctx.Done():
		return nil, nodeerr.Refuse(nodeerr.Timeout, "the members of the cluster are already being changed: try again")
	}
}

// changeCluster adds or removes a member, transfers leadership, or records a join token. One change runs at a time.
func (l *Leadership) changeCluster(ctx context.Context, change clusterChange) error {
	release, err := l.HoldMembers(ctx)
	if err != nil {
		return err
	}
	defer release()
	ctx = WithPrincipal(ctx, change.Principal)
	switch {
	case change.Add != nil:
		return l.addMember(ctx, *change.Add)
	case change.Remove != "":
		return l.removeMember(ctx, change.Remove)
	case change.Transfer != nil:
		return l.transferAndConfirm(ctx, *change.Transfer)
	case change.Token != nil:
		res, err := l.Propose(ctx, machine.Command{Type: fsm.TypeToken, Version: 1, Principal: change.Principal, Payload: change.Token.Encode()})
		if err == nil && res.Code != todo.OK {
			err = memberError(res.Code, "")
		}
		return err
	}
	return nodeerr.Refuse(nodeerr.Invalid, "this node does not know that kind of membership change: run the same todod on all nodes")
}

// addMember adds a node, or changes the addresses of a member. In Raft's configuration the address of a node is its ID. Only the
// members table holds network addresses.
func (l *Leadership) addMember(ctx context.Context, req joining.Request) error {
	l.g.crashPoint("add: started")
	if err := l.checkJoin(ctx, req); err != nil {
		return err
	}
	// The next two checks refuse a process that runs on a copy of a member's data folder.
	if err := l.checkMove(ctx, req); err != nil {
		return err
	}
	if err := l.checkRetry(ctx, req); err != nil {
		return err
	}

	_, known, err := l.knownMember(req.ID)
	switch {
	case err != nil:
		return err
	case req.Token != "":
		if err := l.admitByToken(ctx, req); err != nil {
			return err
		}
	case !known && l.g.replica.HasAccounts() && !l.isFounder(req): // only a cluster without accounts is open
		return NeedsToken(req.ID)
	}

	member := fsm.Member{ID: req.ID, Folder: req.Folder, HTTP: req.HTTP, Raft: req.Raft, Status: fsm.Known, Token: req.Token}
	if req.NonVoter {
		member.Status = fsm.NonVoter
	}
	if !l.hasMember(member) { // a new node repeats its request until it has caught up
		if err := l.recordMember(ctx, member); err != nil {
			return err
		}
	}
	l.membersIndex, _ = l.g.replica.Applied() // a node must have applied this much before it is promoted
	l.g.port.Learn(req.ID, peer.Logged, req.Raft)
	l.g.crashPoint("add: recorded")

	if _, inConfig := findServer(l.g.configuration(), req.ID); inConfig {
		return nil
	}
	if err := l.g.raft.AddNonvoter(raft.ServerID(req.ID), raft.ServerAddress(req.ID), 0, timeUntilDeadline(ctx)).Error(); err != nil {
		return nodeerr.HalfDone(configError(err))
	}
	l.g.crashPoint("add: configured")
	l.g.notifyLeaderChange() // so that it is pinged and gets its vote without delay
	return nil
}

// hasMember reports whether a node is in the configuration, and recorded with this folder and these addresses.
func (l *Leadership) hasMember(m fsm.Member) bool {
	old, _, err := l.knownMember(m.ID)
	_, in := findServer(l.g.configuration(), m.ID)
	return err == nil && in && old.Status != fsm.Removed && old.Folder == m.Folder && old.HTTP == m.HTTP && old.Raft == m.Raft
}

// isFounder reports whether a request is from a member without a row. The node that creates a cluster is in the configuration
// before it logs its row. The first account may be created during that time.
func (l *Leadership) isFounder(req joining.Request) bool {
	g := l.g
	folder := g.cfg.Folder.KnownPeers()[req.ID].Folder
	if req.ID == g.id {
		folder = g.cfg.Folder.State.Folder
	}
	_, in := findServer(l.g.configuration(), req.ID)
	return in && req.Folder == folder
}

// checkJoin checks a request to join, or to change a member's addresses, before it is proposed. The state machine makes
// the remaining checks.
func (l *Leadership) checkJoin(ctx context.Context, req joining.Request) error {
	if err := datadir.CheckID(req.ID); err != nil {
		return nodeerr.Refuse(nodeerr.Invalid, "%v", err)
	}
	for _, addr := range []string{req.HTTP, req.Raft} {
		if host, port, err := net.SplitHostPort(dial.HostPort(addr)); err != nil || host == "" || port == "" {
			return nodeerr.Refuse(nodeerr.Invalid, "the address %q must be host:port", addr)
		}
	}
	if req.Folder == "" || len(req.Folder) > 64 {
		return nodeerr.Refuse(nodeerr.Invalid, "the request names no data folder")
	}
	if err := l.checkMemberVersion(req); err != nil {
		return err
	}
	if clusterID := l.g.cfg.ClusterID; req.ClusterID != "" && req.ClusterID != clusterID {
		return nodeerr.Refuse(nodeerr.Conflict,
			"the data folder of node %s belongs to another cluster: run 'todod reset --join TOKEN' on this machine", req.ID)
	}
	// A member may take any address, because the previous owner may have moved too without announcing it yet.
	if _, member := findServer(l.g.configuration(), req.ID); member {
		return nil
	}
	return cmp.Or(l.g.cfg.RefuseNewcomer(req), l.checkAddresses(ctx, req))
}

// checkAddresses refuses a new node whose address is in use by a member. An existing member may take any address, because the
// previous owner may also have moved without announcing it yet.
func (l *Leadership) checkAddresses(ctx context.Context, req joining.Request) error {
	host, _, _ := net.SplitHostPort(dial.HostPort(req.HTTP))
	for _, m := range l.g.Members() {
		sameHTTP := m.HTTP == req.HTTP && !dial.IsLoopback(host) // each machine has its own loopback
		clashes := m.Raft == req.Raft || sameHTTP
		if clashes && l.stillHasAddress(ctx, m) {
			return nodeerr.Refuse(nodeerr.Conflict,
				"node %s already has one of the addresses %s and %s: give node %s other addresses",
				m.ID, req.HTTP, req.Raft, req.ID)
		}
	}
	return nil
}

// stillHasAddress reports whether a member runs at the address that Group.Members gives. It pings the member again, because a
// node that has just left its address counts as alive for two seconds, and a refusal stops the new node.
func (l *Leadership) stillHasAddress(ctx context.Context, m Member) bool {
	g := l.g
	if m.ID == g.id { // Members takes this node's addresses from its configuration
		return true
	}
	if !*m.Alive || g.peers.countAnswering(ctx, []raft.Server{{ID: raft.ServerID(m.ID)}}) == 0 {
		return false
	}
	return g.port.Address(m.ID) == m.Raft
}

// checkMove refuses a member's new address while another process with its ID answers. One of them runs on a copied folder.
func (l *Leadership) checkMove(ctx context.Context, req joining.Request) error {
	old, known, err := l.knownMember(req.ID)
	if err != nil {
		return err
	}
	moves := known && old.Raft != req.Raft
	if !moves || req.Boot == "" || req.ID == l.g.id { // without a boot ID, two processes cannot be told apart
		return nil
	}

	member, _ := l.g.peers.state(req.ID)
	ctx, cancel := context.WithTimeout(ctx, calls.Timeout+tripsPerCall*member.usualTrip)
	defer cancel()
	client := l.g.port.Client(req.ID)
	if _, err := client.Call(ctx, calls.Ping, nil); err != nil {
		return nil // no process answers, so the member has moved
	}
	if running, _ := client.Peer(); running.Boot != req.Boot {
		return nodeerr.Refuse(nodeerr.Conflict, "node %s is already running at %s: stop one of the two", req.ID, running.Addr)
	}
	return nil
}

// recordMember stores a node in the replicated state.
func (l *Leadership) recordMember(ctx context.Context, m fsm.Member) error {
	cmd := machine.Command{Type: fsm.TypeMember, Version: 1, Principal: principalOf(ctx), Payload: m.Encode()}
	res, err := l.Propose(ctx, cmd)
	if err == nil && res.Code != 0 {
		err = memberError(res.Code, m.ID)
	}
	return err
}

// removeMember removes a node permanently.
func (l *Leadership) removeMember(ctx context.Context, id string) error {
	g := l.g
	conf := g.configuration()
	server, inConfig := findServer(conf, id)
	member, recorded, err := l.knownMember(id)
	switch {
	case err != nil:
		return err
	case !inConfig && recorded && member.Status == fsm.Removed: // a repeated request
		return nil
	case !inConfig && !recorded:
		return nodeerr.Refuse(nodeerr.NotFound, "the cluster has no node %s", id)
	}

	if err := l.checkRemove(ctx, conf, server, inConfig); err != nil { // the remaining voters must be able to continue
		return err
	}
	if id == g.id { // another node must lead to remove this one
		err := l.transferAndConfirm(ctx, "")
		if err != nil && l.ctx.Err() == nil { // after any election, the winner gets the request again
			return err
		}
		return nodeerr.Refuse(nodeerr.NoLeader, "leadership was transferred: try again")
	}

	member.ID = id // member is empty if the node was never recorded
	return l.removeFromConfig(ctx, member, server, inConfig)
}

// removeFromConfig records a node as removed and then removes it from Raft's configuration. After a crash in between,
// the next leader finishes the removal. In the other order a crash would leave a removed node that can return.
func (l *Leadership) removeFromConfig(ctx context.Context, member fsm.Member, server raft.Server, inConfig bool) error {
	g := l.g
	if member.Status != fsm.Removed {
		member.Status = fsm.Removed
		if err := l.recordMember(ctx, member); err != nil {
			return err
		}
		g.crashPoint("remove: recorded")
	}
	if !inConfig {
		return nil
	}
	if err := g.raft.RemoveServer(server.ID, 0, timeUntilDeadline(ctx)).Error(); err != nil {
		return nodeerr.HalfDone(configError(err))
	}
	g.crashPoint("remove: configured")
	ctx, cancel := context.WithTimeout(ctx, calls.Timeout)
	defer cancel()
	// A node that misses this call learns of its removal when it returns.
	_, _ = g.port.Client(member.ID).Call(ctx, calls.Removed, nil)
	g.crashPoint("remove: notified")
	return nil
}

func (l *Leadership) knownMember(id string) (fsm.Member, bool, error) {
	m, ok, err := l.g.replica.Member(id)
	if err != nil {
		return m, false, nodeerr.NodeStopping()
	}
	return m, ok, nil
}

// checkRemove refuses to remove a voter if the rest could not continue. It pings the others again, because a node whose
// machine lost power counts as alive for two seconds, and the majority may depend on the one to be removed.
func (l *Leadership) checkRemove(ctx context.Context, conf raft.Configuration, server raft.Server, inConfig bool) error {
	if !inConfig || server.Suffrage != raft.Voter {
		return nil
	}
	otherVoters := slices.DeleteFunc(voters(conf), func(v raft.Server) bool { return v.ID == server.ID })
	if len(otherVoters) == 0 {
		return nodeerr.Refuse(nodeerr.Conflict, "node %s is the last voter of its cluster: stop it instead", server.ID)
	}
	if alive := l.g.peers.countAnswering(ctx, otherVoters); alive <= len(otherVoters)/2 {
		return nodeerr.Refuse(nodeerr.Conflict, "only %d of the %d voters that would remain are alive: "+
			"check the other machines and the network, and start their nodes; remove one of those first only if it is lost", alive, len(otherVoters))
	}
	return nil
}

// configError returns the outcome of a failed configuration change.
func configError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrRaftShutdown):
		return nodeerr.New(nodeerr.NoLeader, nodeerr.Unknown, "the leader was lost during the change: try again")
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return nodeerr.Refuse(nodeerr.Timeout, "the members of the cluster are already being changed: try again")
	}
	return nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the members of the cluster could not be changed: %v", err)
}

// memberError returns why the state machine refused a change of the members.
func memberError(code todo.Code, id string) error {
	switch code {
	case fsm.MemberKnown:
		return nodeerr.Refuse(nodeerr.Conflict, "the cluster already knows this node ID or data folder (%s): give this node a new --id (TODOD_ID), "+
			"or, if 'todod status' on a member shows that the old one is gone, let it take that place "+
			"with 'todod token --replace %s' there; if it had such a token, stop it, and run 'todod reset --join TOKEN'", id, id)
	case fsm.SignedOut, fsm.Forbidden:
		return nodeerr.Refuse(nodeerr.Conflict, "your session has ended, or you are no admin any more: sign in as an admin, and try again")
	case fsm.TokenInvalid:
		return nodeerr.Refuse(nodeerr.Conflict, "the join token or secret has ended or is used up: make another token with 'todod token'. "+
			"If this machine replaces a member that 'todod status' shows as down, use 'todod token --replace ID'")
	}
	return nodeerr.Refuse(nodeerr.Conflict, "the cluster refused the change (code %d)", code)
}
