package fsm

// This file names each change of the rules, with the cluster version that brought it. Old log entries must keep their
// results and hashes, so the old rule stays in the code beside the new one.
//
// Two versions can decide, and they differ for a command that was stamped just before the cluster's version rose. The two
// types keep them apart.

// commandRule is a rule that the version of the command selects. Such rules decide the result of that command.
type commandRule uint64

// clusterRule is a rule that the version of the cluster selects. Such rules keep counters and indexes right, which all
// commands must do alike.
type clusterRule uint64

// Version 2.
const (
	fairKeyPool commandRule = 2 // one person cannot use up the room for idempotency keys

	changeNotices clusterRule = 2 // a change queues notices for the others on a list, and snoozes follow their to-dos
)

// Version 5.
const (
	replayedReminder commandRule = 5 // the idempotency key of an add keeps the default reminder that the add got

	idleTokensKeepTargets clusterRule = 5 // the targets of a token go on after its idle timeout, and the token stays listed
)

// follows reports whether the command that is being applied follows the rule.
func (r *Replica) follows(rule commandRule) bool { return r.by.follows(rule) }

// follows reports whether the actor's command follows the rule. A read follows the rules of the cluster's version.
func (a *actor) follows(rule commandRule) bool { return a.rules >= uint64(rule) }

// has reports whether the cluster's version includes the rule.
func (m *meta) has(rule clusterRule) bool { return m.Group >= uint64(rule) }
