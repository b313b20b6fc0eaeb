package httpapi

import (
	"net/http"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/openapi"
)

var (
	topic        = api.Target{ID: "k4qz7m2p9x1c", Kind: "ntfy", Address: "https://ntfy.sh/todos-of-ann", Since: then}
	targetInPath = openapi.Words{"id": {Description: "The id of a target.", MinLength: 1, MaxLength: 12, Examples: []any{topic.ID}}}
)

var reminderRoutes = []route{
	{http.MethodGet, "/v1/reminders", getReminders, readParams, about{
		id: "getReminders", who: person, does: "Read where you get reminders, and which come next",
		how: reads, gives: api.Reminders{Targets: []api.Target{topic}, Next: []api.NextReminder{{List: "bob", ID: 1, Title: "Dentist", At: then, Date: "2018-12-19"}},
			Failed: []api.FailedReminder{{Target: topic.ID, Titles: []string{"Dentist"}, Error: "it answered 500", GivenUp: then}}, Muted: []string{"work"}},
	}},
	{http.MethodPost, "/v1/reminders/targets", accept(postTarget), nil, about{
		id: "addTarget", who: allLists, does: "Get reminders at one more place",
		more: "A first message goes there at once, and `last_tried` and `last_error` of the target tell its result. A webhook may be an address of Slack, Discord or Gotify. A target that a token adds ends with that token. Reminders come from all lists that you see and have not muted. Each message has an ID that stays the same if it is sent again: `webhook-id`, `X-Sequence-ID` of ntfy, or `Message-ID`.",
		how:  forwarded, body: api.NewTarget{Kind: "ntfy", Address: topic.Address}, gives: api.MadeTarget{Target: topic}, fails: []api.Code{api.CodeConflict},
	}},
	{http.MethodDelete, "/v1/reminders/targets/{id}", accept(deleteTarget), nil, about{
		id: "deleteTarget", who: allLists, does: "Get no more reminders at a place", how: forwarded, words: targetInPath, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPost, "/v1/reminders/targets/{id}/test", accept(testTarget), nil, about{
		id: "testTarget", who: allLists, does: "Send a test message to a place",
		more: "`last_tried` of the target is absent until the message was tried. A target that was turned off is turned on again. A target gets at most five messages a minute. Send no body.",
		how:  forwarded, words: targetInPath, fails: []api.Code{api.CodeNotFound, api.CodeConflict, api.CodeVersion},
	}},
	{http.MethodPut, "/v1/reminders/targets/{id}/alerts", chooseAlerts(true), nil, about{
		id: "startAlerts", who: allLists, does: "Get alerts about the cluster at a place", more: "Only admins get them. They are on by default for ntfy and mail.",
		how: forwarded, words: targetInPath, fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodDelete, "/v1/reminders/targets/{id}/alerts", chooseAlerts(false), nil, about{
		id: "stopAlerts", who: allLists, does: "Get no alerts about the cluster at a place", how: forwarded, words: targetInPath, fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodPost, "/v1/reminders/retry", accept(postRetry), nil, about{
		id: "retryReminders", who: allLists, does: "Send failed reminders again",
		more: "A message is tried for a day, and then kept for 30 days.", how: forwarded, gives: api.Retried{Messages: 1}, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPut, "/v1/lists/{list}/mute", muteList(true), nil, about{
		id: "muteList", who: reader, does: "Get no reminders of a list", more: "Others who see the list still get theirs.", how: forwarded, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodDelete, "/v1/lists/{list}/mute", muteList(false), nil, about{
		id: "unmuteList", who: reader, does: "Get the reminders of a list again", how: forwarded, fails: []api.Code{api.CodeNotFound},
	}},
}

// reminderWords is the part of the glossary about reminders.
var reminderWords = openapi.Words{
	"BatchChange.reminder":  {Description: "Of the op reminder: when it rang, and the date that it reminds of."},
	"Alarm.at":              {Description: "When the reminder was due, in UTC. It rings later if the cluster had no leader then."},
	"Alarm.date":            {Description: "The date of the entry that it reminds of. A repeating entry also rings at its later dates."},
	"targets":               {Description: "The places at which you get reminders.", MaxItems: fsm.MaxTargets},
	"Reminders.next":        {Description: "The next reminders, at most 20.", MaxItems: nextReminders},
	"Reminders.failed":      {Description: "Messages that did not arrive within a day, the oldest first. The newest 1,000 of all people are kept, for 30 days."},
	"muted":                 {Description: "The lists of which you get no reminders."},
	"utc":                   {Description: "Lists without a time zone. Their reminders ring in UTC until the owner sets `tz` of the list or of their preferences."},
	"push_key":              {Description: "The public key with which a browser subscribes to Web Push."},
	"Target":                {Description: "A place at which somebody gets reminders."},
	"Target.id":             {Type: openapi.Types{"string"}, Description: "Identifies the target."},
	"MadeTarget.id":         {Type: openapi.Types{"string"}, Description: "Identifies the target."},
	"kind":                  {Description: "How messages are sent there.", Enum: []any{"webhook", "ntfy", "mail", "push"}},
	"address":               {Description: "A URL or a mail address."},
	"alerts":                {Description: "The target gets alerts about the cluster. Only `GET /v1/reminders` reports this."},
	"off":                   {Description: "Why nothing is sent there any more. Absent while the target is on."},
	"NewTarget.secret":      {Description: "For mail the server, as in smtps://USER:PASSWORD@smtp.example.org. For ntfy an access token, if the topic needs one. For a webhook the key that signs it (Standard Webhooks); by default a new one. For push the keys p256dh and auth, with a space between them. No answer ever has it."},
	"MadeTarget.secret":     {Description: "The new key that signs the webhooks. It is shown only once."},
	"NextReminder.at":       {Description: "When it rings, in UTC."},
	"NextReminder.date":     {Description: "The date of the entry that it reminds of."},
	"FailedReminder.target": {Description: "The id of the target."},
	"titles":                {Description: "The titles of the entries in the message."},
	"FailedReminder.error":  {Description: "What went wrong at the last attempt."},
	"given_up":              {Description: "When the message was given up, in UTC."},
	"messages":              {Description: "How many messages are sent again."},

	"default_remind":         {Description: "The reminder of to-dos that you type with a time, as a duration. It applies to a `quick` line without `remind`. It needs cluster version 2.", Examples: []any{"-PT15M"}},
	"keep_days":              {Description: "How many days deleted entries and lists stay in the trash."},
	"last_tried":             {Description: "When a message was last sent there, in UTC. Absent before the first attempt has ended."},
	"last_error":             {Description: "Why that message did not arrive. Absent if it did."},
	"push_warning":           {Description: "Which devices get no Web Push from this cluster, and what to do."},
	"Reminders.waiting":      {Description: "Messages that failed and will be tried again, the next 100.", MaxItems: waitingReminders},
	"WaitingReminder.target": {Description: "The id of the target."},
	"WaitingReminder.error":  {Description: "What went wrong at the last attempt."},
	"next_try":               {Description: "When the message is tried again, in UTC."},
}
