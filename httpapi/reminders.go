package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/alarm"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
	"todod/server"
	"todod/server/dial"
	"todod/server/reminders/deliver"
)

var (
	topic        = api.Target{ID: "k4qz7m2p9x1c", Kind: "ntfy", Address: "https://ntfy.sh/todos-of-ann", Since: exampleTime}
	targetInPath = openapi.Words{"id": {Description: "The id of a target.", MinLength: 1, MaxLength: 12, Examples: []any{topic.ID}}}
)

var reminderRoutes = []route{
	{http.MethodGet, "/v1/reminders", getReminders, readParams, about{
		id:   "getReminders",
		who:  person,
		does: "Read where you get reminders, and which come next",
		how:  reads,
		gives: api.Reminders{
			Targets: []api.Target{topic},
			Next:    []api.NextReminder{{List: "bob", ID: 1, Title: "Dentist", At: exampleTime, Date: "2018-12-19"}},
			Failed:  []api.FailedReminder{{Target: topic.ID, Titles: []string{"Dentist"}, Error: "it answered 500", GivenUp: exampleTime}},
			Muted:   []string{"work"},
		},
	}},
	{http.MethodPost, "/v1/reminders/targets", accept(postTarget), nil, about{
		id:   "addTarget",
		who:  allLists,
		does: "Get reminders at one more place",
		more: "A first message goes there at once, and `last_tried` and `last_error` of the target tell its result. " +
			"A webhook may be an address of Slack, Discord or Gotify. " +
			"A target that a token adds ends with that token. " +
			"Reminders come from all lists that you see and have not muted. " +
			"Each message has an ID that stays the same if it is sent again: `webhook-id`, `X-Sequence-ID` of ntfy, or `Message-ID`.",
		how:   forwarded,
		body:  api.NewTarget{Kind: "ntfy", Address: topic.Address},
		gives: api.MadeTarget{Target: topic},
		fails: []api.Code{api.CodeConflict},
	}},
	{http.MethodDelete, "/v1/reminders/targets/{id}", accept(deleteTarget), nil, about{
		id:    "deleteTarget",
		who:   allLists,
		does:  "Get no more reminders at a place",
		how:   forwarded,
		words: targetInPath,
		fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPost, "/v1/reminders/targets/{id}/test", accept(testTarget), nil, about{
		id: "testTarget", who: allLists, does: "Send a test message to a place",
		more: "`last_tried` of the target is absent until the message was tried. " +
			"A target that was turned off is turned on again. " +
			"A target gets at most five messages a minute. " +
			"Send no body.",
		how: forwarded, words: targetInPath, fails: []api.Code{api.CodeNotFound, api.CodeConflict, api.CodeVersion},
	}},
	{http.MethodPut, "/v1/reminders/targets/{id}/alerts", chooseAlerts(true), nil, about{
		id:    "startAlerts",
		who:   allLists,
		does:  "Get alerts about the cluster at a place",
		more:  "Only admins get them. They are on by default for ntfy and mail.",
		how:   forwarded,
		words: targetInPath,
		fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodDelete, "/v1/reminders/targets/{id}/alerts", chooseAlerts(false), nil, about{
		id:    "stopAlerts",
		who:   allLists,
		does:  "Get no alerts about the cluster at a place",
		how:   forwarded,
		words: targetInPath,
		fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodPost, "/v1/reminders/retry", accept(postRetry), nil, about{
		id:    "retryReminders",
		who:   allLists,
		does:  "Send failed reminders again",
		more:  "A message is tried for a day, and then kept for 30 days.",
		how:   forwarded,
		gives: api.Retried{Messages: 1},
		fails: []api.Code{api.CodeNotFound, api.CodeConflict},
	}},
	{http.MethodPut, "/v1/lists/{list}/mute", muteList(true), nil, about{
		id:    "muteList",
		who:   reader,
		does:  "Get no reminders of a list",
		more:  "Others who see the list still get theirs.",
		how:   forwarded,
		fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodDelete, "/v1/lists/{list}/mute", muteList(false), nil, about{
		id: "unmuteList", who: reader, does: "Get the reminders of a list again", how: forwarded, fails: []api.Code{api.CodeNotFound},
	}},
}

var reminderWords = openapi.Words{
	"BatchChange.reminder": {Description: "Of the op reminder: when it rang, and the date that it reminds of."},
	"Alarm.at":             {Description: "When the reminder was due, in UTC. It rings later if the cluster had no leader then."},
	"Alarm.date":           {Description: "The date of the entry that it reminds of. A repeating entry also rings at its later dates."},
	"targets":              {Description: "The places at which you get reminders.", MaxItems: fsm.MaxTargets},
	"Reminders.next":       {Description: "The next reminders, at most 20.", MaxItems: nextReminders},
	"Reminders.failed": {Description: "Messages that did not arrive within a day, the oldest first. " +
		"The newest 1,000 of all people are kept, for 30 days."},
	"muted": {Description: "The lists of which you get no reminders."},
	"utc": {Description: "Lists without a time zone. " +
		"Their reminders ring in UTC until the owner sets `tz` of the list or of their preferences."},
	"push_key":      {Description: "The public key with which a browser subscribes to Web Push."},
	"Target":        {Description: "A place at which somebody gets reminders."},
	"Target.id":     {Type: openapi.Types{"string"}, Description: "Identifies the target."},
	"MadeTarget.id": {Type: openapi.Types{"string"}, Description: "Identifies the target."},
	"kind":          {Description: "How messages are sent there.", Enum: []any{"webhook", "ntfy", "mail", "push"}},
	"address":       {Description: "A URL or a mail address."},
	"alerts":        {Description: "The target gets alerts about the cluster. Only `GET /v1/reminders` reports this."},
	"off":           {Description: "Why nothing is sent there any more. Absent while the target is on."},
	"NewTarget.secret": {Description: "For mail the server, as in smtps://USER:PASSWORD@smtp.example.org. " +
		"For ntfy an access token, if the topic needs one. " +
		"For a webhook the key that signs it (Standard Webhooks); by default a new one. " +
		"For push the keys p256dh and auth, with a space between them. " +
		"No answer ever has it."},
	"MadeTarget.secret":     {Description: "The new key that signs the webhooks. It is shown only once."},
	"NextReminder.at":       {Description: "When it rings, in UTC."},
	"NextReminder.date":     {Description: "The date of the entry that it reminds of."},
	"FailedReminder.target": {Description: "The id of the target."},
	"titles":                {Description: "The titles of the entries in the message."},
	"FailedReminder.error":  {Description: "What went wrong at the last attempt."},
	"given_up":              {Description: "When the message was given up, in UTC."},
	"Retried.left": {Description: "How many stay, because their targets have had five messages in this minute. " +
		"Ask again in a minute."},
	"messages": {Description: "How many messages are sent again."},
	"default_remind": {
		Description: "Your reminder for to-dos with a time, as a duration. " +
			"It applies to a `quick` line without `remind`. " +
			"It needs cluster version 2. " +
			"From version 4, an add or a patch without `remind` can send `Prefer: default-reminder`. " +
			"An open entry without reminders then gets its assignee's default " +
			"when its time or its assignee is new, also by a turn. A new time falls back to the sender's default.",
		Examples: []any{"-PT15M"},
	},
	"keep_days":              {Description: "How many days deleted entries and lists stay in the trash."},
	"last_tried":             {Description: "When a message was last sent there, in UTC. Absent before the first attempt has ended."},
	"last_error":             {Description: "Why that message did not arrive. Absent if it did."},
	"push_warning":           {Description: "Which devices get no Web Push from this cluster, and what to do."},
	"Reminders.waiting":      {Description: "Messages that failed and will be tried again, the next 100.", MaxItems: waitingReminders},
	"WaitingReminder.target": {Description: "The id of the target."},
	"WaitingReminder.error":  {Description: "What went wrong at the last attempt."},
	"next_try":               {Description: "When the message is tried again, in UTC."},
}

const (
	// nextReminders limits the upcoming reminders in a response.
	nextReminders = 20
	// waitingReminders limits the postponed messages in a response.
	waitingReminders = 100
	// remindersRead limits the entries scanned to find them.
	remindersRead = 50_000
)

// getReminders sends the caller's targets and their upcoming and failed reminders.
var getReminders = viewHandler(func(req *request, r *server.Reading) (api.Reminders, error) {
	out := api.Reminders{
		Targets: []api.Target{},
		Next:    []api.NextReminder{},
		Failed:  []api.FailedReminder{},
		Muted:   []string{},
		PushKey: deliver.PublicPushKey(r.View, req.s.cfg.Now()),
	}

	for _, t := range r.Targets() {
		one := wireTarget(&t)
		one.Alerts = r.Version() >= alertsVersion && r.GetsAlerts(&t)
		one.Changes = wireChanges(r.View, &t)
		out.Targets = append(out.Targets, one)
	}
	for _, m := range r.Undelivered() {
		out.Failed = append(out.Failed, api.FailedReminder{
			Target:  m.Target,
			Titles:  titlesIn(&m),
			Error:   m.Error,
			GivenUp: time.UnixMilli(m.Next).UTC(),
		})
	}
	for _, m := range r.Postponed(waitingReminders) {
		out.Waiting = append(out.Waiting, api.WaitingReminder{
			Target:  m.Target,
			Titles:  titlesIn(&m),
			Error:   m.Error,
			NextTry: time.UnixMilli(m.Next).UTC(),
		})
	}

	if out.PushKey != "" {
		address := r.ClusterAddress().URL
		if own := req.s.cfg.Advertised; address == "" && len(own) > 0 {
			address = dial.URL(own[0])
		}
		out.PushWarning = deliver.PushWarning(r.View, address)
	}
	out.Snoozed = wireSnoozes(r.View)

	left := remindersRead
	for last, more := "", true; more && left > 0; {
		var lists []todo.List
		lists, more = r.Lists("", last, todo.MaxPage)
		for i := range lists {
			last = lists[i].Name
			if r.Muted(last) {
				out.Muted = append(out.Muted, last)
			} else {
				addNextReminders(&out, r, &lists[i], &left)
			}
		}
	}
	return out, nil
})

func titlesIn(m *fsm.Message) []string {
	if m.Alert != nil {
		return []string{m.Alert.Title}
	}
	titles := []string{}
	for _, one := range m.Reminders {
		titles = append(titles, one.Title)
	}
	for _, one := range m.Notices {
		titles = append(titles, one.Title)
	}
	return titles
}

// addNextReminders adds the next reminder of each entry of a list to out.Next, and keeps only the earliest ones.
// Each scanned entry takes one from *budget, and the scan stops when that is used up.
func addNextReminders(out *api.Reminders, view *server.Reading, list *todo.List, budget *int) {
	next := out.Next
	clock := due.ClockOf(list, view.RemindAt(list.Name)) // the list's zone, and the reminder time for entries without a time
	hasFloating := false
	// Visit all entries that have reminders to come. rungUpTo marks those that have rung already.
	view.Ringing(list.Name, 0, func(e *todo.Entry, rungUpTo todo.Watermark) bool {
		if view.RemindsOther(list.Name, e) { // only another person gets its reminders
			*budget--
			return *budget > 0
		}
		if nextAlarm, ok := alarm.Next(e, rungUpTo, clock); ok {
			next = append(next, api.NextReminder{
				List:  list.Name,
				ID:    e.ID,
				Title: strings.Clone(e.Title),
				At:    time.UnixMilli(nextAlarm.At).UTC(),
				Date:  strings.Clone(nextAlarm.Date),
			})
			hasFloating = hasFloating || nextAlarm.Wall != 0 // a wall-clock time, which takes the zone of the list
		}
		if len(next) >= 2*nextReminders { // bounds the memory without sorting after each entry
			next = earliest(next)
		}
		*budget--
		return *budget > 0
	})

	if hasFloating && list.Zone() == "" { // warn that they ring in UTC
		out.UTC = append(out.UTC, list.Name)
	}
	out.Next = earliest(next)
}

func earliest(next []api.NextReminder) []api.NextReminder {
	slices.SortStableFunc(next, func(a, b api.NextReminder) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.List, b.List), cmp.Compare(a.ID, b.ID))
	})
	return next[:min(len(next), nextReminders)]
}

// wireTarget converts a target of reminders to its API form, without its secret.
func wireTarget(target *fsm.Target) api.Target {
	out := api.Target{
		ID:        target.ID,
		Kind:      target.Kind,
		Address:   target.Address,
		Since:     time.UnixMilli(target.Made).UTC(),
		Off:       target.Off,
		LastError: target.Error,
		Notices:   target.Notices,
	}
	if target.Tried != 0 {
		out.LastTried = time.UnixMilli(target.Tried).UTC()
	}
	return out
}

// postTarget adds a place at which the caller gets reminders. It generates a missing webhook secret, which appears only in
// this response.
func postTarget(req *request, in *api.NewTarget) (out api.MadeTarget, err error) {
	target := fsm.Target{
		ID:      strings.ToLower(fsm.NewID())[:12],
		Kind:    in.Kind,
		Address: in.Address,
		Secret:  in.Secret,
		Notices: in.Notices,
	}
	if target.Kind == deliver.Webhook && target.Secret == "" {
		target.Secret = deliver.NewSecret()
		out.Secret = target.Secret
	}
	if err := deliver.Check(&target); err != nil {
		return out, err
	}
	target.Made = req.s.cfg.Now().UnixMilli()
	out.Target = wireTarget(&target)
	_, err = req.changeAccounts(target, req.principal)
	return out, err
}

func deleteTarget(req *request, _ *nothing) (none nothing, err error) {
	_, err = req.changeAccounts(fsm.Target{ID: req.vars.id}, req.principal)
	return none, err
}

func testTarget(req *request, _ *nothing) (none nothing, err error) {
	_, err = req.changeAccounts(fsm.ProbeTarget{Target: req.vars.id}, req.principal)
	return none, err
}

// chooseAlerts returns a handler that turns alerts on or off for a target of the caller.
func chooseAlerts(on bool) handler {
	return accept(func(req *request, _ *nothing) (none nothing, err error) {
		_, err = req.changeAccounts(fsm.ChooseAlerts{Target: req.vars.id, On: on}, req.principal)
		return none, err
	})
}

// postRetry resends the caller's undelivered messages.
// It skips those for targets at their rate limit, and reports their number in Left.
func postRetry(req *request, _ *nothing) (out api.Retried, err error) {
	view, err := req.openTimedView(server.ReadOptions{Level: server.Linearizable})
	if err != nil {
		return out, err
	}
	failed := view.Undelivered()
	view.Close()

	busy := map[string]bool{} // targets that have reached their rate limit
	for _, message := range failed {
		if busy[message.Target] {
			continue
		}

		// Next and Number together identify the stored message.
		resend := fsm.Delivery{Next: uint64(message.Next), Number: message.Number, Result: fsm.SendAgain}
		res, err := req.changeAccounts(resend, req.principal)
		busy[message.Target] = res.Code == fsm.TargetBusy
		if err == nil {
			out.Messages++
		} else if !busy[message.Target] {
			return out, err
		}
	}

	out.Left = len(failed) - out.Messages
	if out.Messages == 0 && out.Left > 0 { // all targets were busy
		return out, problem.Refusal(fsm.TargetBusy)
	}
	return out, nil
}

// muteList returns a handler that mutes or unmutes the reminders of a list for the caller.
func muteList(muted bool) handler {
	return accept(func(req *request, _ *nothing) (none nothing, err error) {
		_, err = req.changeAccounts(fsm.Mute{List: req.list, On: muted}, req.principal)
		return none, err
	})
}
