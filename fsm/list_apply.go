package fsm

import (
	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// applyKeyed applies a command on lists once for each idempotency key. The same request gets the same result again; another
// request with the key is refused.
func (r *Replica) applyKeyed(c *Command, by *actor) (Result, error) {
	cmd, err := DecodeTodo(c.Payload)
	if err != nil {
		return Result{}, err
	}
	if !by.hasAccounts() {
		by.id = "" // a browser may send a cookie from the time before a restore
	}
	print := ""
	if c.Key != "" {
		print = fingerprint(requestPayload(c.Payload, &cmd)) // before authorize, which changes the names
	}
	if code, at := by.authorize(&cmd); code != todo.OK {
		res := r.result(code)
		res.At = at
		return res, nil
	}
	if c.Key == "" {
		return r.applyTodo(&cmd, by), nil
	}
	m := &r.meta
	key := keyHash(by.id, c.Key)
	if row, ok := r.keyRow(key); ok {
		if m.age(row.time) < r.limits.keyLife {
			return r.replay(&row, print, &cmd), nil
		}
		r.dropKey(row.seq, key, &row)
	}
	if !r.makeRoomForKey(by) {
		return r.result(KeysFull), nil
	}
	res := r.applyTodo(&cmd, by)
	switch res.Code {
	case todo.Outdated, OverQuota, TooManyGrants, NoBytes, AttachmentsFull: // these may be tried again with the same key
	default:
		r.storeKey(key, print, &cmd, &res)
	}
	return res, nil
}

// makeRoomForKey reports whether there is room for another idempotency key of the actor, after dropping old ones.
func (r *Replica) makeRoomForKey(by *actor) bool {
	if r.follows(rule.FairKeyPool) {
		return r.makeFairRoom(by.id)
	}
	return r.makeRoom()
}

// applyTodo runs a command on lists and stores what it changes.
func (r *Replica) applyTodo(cmd *todo.Command, by *actor) Result {
	res := r.applyStored(cmd, by)
	by.showResult(&res)
	return res
}

// applyStored is applyTodo with stored names in the command and in the result.
func (r *Replica) applyStored(cmd *todo.Command, by *actor) Result {
	m := &r.meta
	rev := m.Rev + 1
	out := r.view.decide(cmd, by, m, r.follows(rule.BoundedBatches))
	r.txn = r.view.txn
	defer r.releaseTxn()
	res := r.result(out.Code)
	res.At, res.Items = out.At, out.Items
	if out.Changes != nil && cmd.Ops[0].Kind == todo.Undo {
		res.Items = out.Changes
	}
	if out.Code != todo.OK || !out.Changed() {
		return res
	}
	if code := r.admit(cmd, by); code != todo.OK {
		return r.result(code)
	}
	if code := r.admitFile(&cmd.Ops[0]); code != todo.OK {
		return r.result(code)
	}
	m.Rev, res.Rev = rev, rev
	changed := out.Items
	if out.Changes != nil {
		changed = out.Changes
	}
	if by.hasAccounts() {
		r.setAdders(changed, by)
		r.setKeepers(cmd, by)
		r.setUntold(&cmd.Ops[0], by)
	}
	to := r.audienceOf(changed)
	r.storeTxn(by)
	if by.namesPeople() {
		if to != nil && len(to.people) == 1 {
			by.cache.list = changed[0].List // it is not shared, so addedBy has nothing to look up
		} else {
			r.storeAddTraces(rev, by.id)
		}
	}
	r.storeTraces(rev, by.id)
	r.storeTrash() // after storeTraces: it deletes the histories of entries that are gone
	if m.has(rule.ChangeNotices) {
		r.followSnoozes()
		r.queueNotices(cmd, changed, to)
	}
	r.storeChange(rev, changed, to)
	return res
}

// admit checks the changes in r.txn against the limits of each person.
func (r *Replica) admit(cmd *todo.Command, by *actor) todo.Code {
	if !r.follows(rule.Quotas) || !by.hasAccounts() {
		return todo.OK
	}
	r.countStorage()
	if r.overQuota(cmd) {
		return OverQuota
	}
	if s := r.txn.Sharing; s != nil && s.May > r.rows().shared(s.Num, s.Person) && !r.takeGrant(by) {
		return TooManyGrants
	}
	return todo.OK
}

// storeTxn writes the rows of the lists and entries that a command changed.
func (r *Replica) storeTxn(by *actor) {
	tx := r.txn
	r.meta.NextList = tx.NextNum()
	for i := range tx.Lists {
		if len(tx.Unlinked) > 0 { // then the command only purges this list
			r.endLinksTo(tx.Lists[i].Name)
		}
		r.storeList(&tx.Lists[i])
	}
	for i := range tx.Entries {
		r.unindex(&tx.Entries[i])
	}
	for i := range tx.Entries {
		r.storeEntry(&tx.Entries[i])
	}
	for i := range tx.Renamed {
		r.storeName(&tx.Renamed[i], r.meta.Rev)
		if r.meta.hasAccounts() {
			r.renameScopes(tx.Renamed[i].From, tx.Renamed[i].To)
		}
	}
	r.storeWatermarks()
	r.storeComments()
	for _, num := range tx.Unlinked {
		r.unlink(num)
	}
	if tx.Sharing != nil {
		r.storeSharing(tx.Sharing, tx.Lists[0].Name)
		r.audit(by.id, auditShare(tx.Sharing.May), tx.Sharing.Person, tx.Lists[0].Name)
	}
}
