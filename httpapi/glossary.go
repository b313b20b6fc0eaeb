package httpapi

import (
	"maps"
	"strings"

	"todod/fsm/todo"
	"todod/fsm/todo/filter"
	"todod/httpapi/api"
	"todod/httpapi/openapi"
)

// The glossary describes every field and parameter of the API, with its limits. The keys are TYPE.NAME for a field of one
// type, ?NAME for a parameter, and TYPE for a whole body. Most are just NAME, because a name should mean the same everywhere.

var (
	number = openapi.Types{"integer"}
	truth  = openapi.Types{"boolean"}
	object = openapi.Types{"object"}
)

// partialEntry is the schema of an entry from which fields may be missing.
const partialEntry = "#/components/schemas/EntryPart"

var glossary = plainWords(openapi.Words{
	// Entries.
	"list":        {Description: "The name of a list: 1 to 128 bytes of UTF-8, normalised to NFC. No control characters, no /, not . or .., no space at either end.", MinLength: 1, MaxLength: todo.MaxListName, Examples: []any{"bob"}},
	"id":          {Type: number, Description: "Counts up from 1 in each list. An id is never used again.", Minimum: openapi.Int(1), Format: "uint64", Examples: []any{1}},
	"title":       {Description: "No control characters, and at least one character that is not a space. Kept as sent.", MinLength: 1, MaxLength: todo.MaxTitle},
	"date":        {Description: "A day, as 2006-01-02.", Format: "date"},
	"done":        {Type: truth, Description: "Whether it is done."},
	"etag":        {Description: "The entity tag of the entry. Put it in quotes and send it as If-Match, and the change is refused if somebody else changed the entry.", Examples: []any{"7.42"}},
	"rev":         {Description: "The revision of the last change. Revisions count the changes of all lists, and are the same on every node."},
	"created":     {Description: "When it was added, in UTC."},
	"updated":     {Description: "When it was last changed, in UTC."},
	"time":        {Description: "A time of day, as 15:04. It needs a date.", Pattern: `^([01][0-9]|2[0-3]):[0-5][0-9]$`},
	"tz":          {Description: "The time zone of date and time, by its IANA name. Without one they mean that time wherever the reader is.", MaxLength: 64, Examples: []any{"Europe/Zurich"}},
	"priority":    {Description: "1 is the highest and 9 the lowest, as in iCalendar. 0 is none.", Minimum: openapi.Int(0), Maximum: openapi.Int(9)},
	"tags":        {Description: "A set of tags, without the #.", MaxItems: todo.MaxEntryTags, Items: &openapi.Schema{MinLength: 1, MaxLength: todo.MaxTag}},
	"notes":       {Description: "Text of at most 16 KiB.", MaxLength: todo.MaxNotes},
	"parent":      {Description: "The id of the entry that this one is a subtask of, in the same list and at most 5 levels deep. 0 is none."},
	"repeat":      {Description: "An RRULE of RFC 5545 without its name. Parts smaller than a day are refused.", MaxLength: todo.MaxRepeat, Examples: []any{"FREQ=WEEKLY;BYDAY=MO"}},
	"repeat_from": {Description: "done counts the next date from the day on which it was done, due from the day on which it was due.", Enum: []any{"", "due", "done"}},
	"remind":      {Description: "Instants, or durations before or after the due time.", MaxItems: todo.MaxReminds, Items: &openapi.Schema{Examples: []any{"-PT15M"}}},
	"uid":         {Description: "Identifies the entry for life, also in files and in other lists. Unique in a list. An entry without its own has one in exports.", MaxLength: todo.MaxUID},
	"x":           {Type: object, Description: "An object of properties for clients, at most 96 KiB. It is kept as sent."},
	"due":         {Description: "When it is due, made of date, time and tz: 2006-01-02, 2006-01-02T15:04:05 without a time zone, or with the offset of the zone."},
	"completed":   {Description: "When it was done, in UTC. For an open entry that repeats, when it was last done."},
	"next":        {Description: "The cursor of the next page. Absent on the last page. A page ends before its limit once it holds about 2 MiB."},
	"if_match":    {Description: "Entity tags as in If-Match. If none matches, the whole batch is refused."},
	"commands":    {Description: "Applied in this order, all or none.", MaxItems: todo.MaxBatch},
	"op":          {Description: "The operation.", Enum: []any{"add", "put", "patch", "delete", "delete_list", "move", "copy", "place", "restore", "purge"}},
	"To.to":       {Description: "The list that the entry goes to. It is created if it does not exist.", MinLength: 1, MaxLength: todo.MaxListName},
	"Command.to":  {Description: "The list that the entry goes to. It is created if it does not exist.", MinLength: 1, MaxLength: todo.MaxListName},
	"place":       {Description: "The new place of the entry."},
	"first":       {Description: "Before all other entries."},
	"last":        {Description: "After all other entries."},
	"before":      {Type: number, Description: "Directly before this entry of the list.", Format: "uint64"},
	"after":       {Type: number, Description: "Directly after this entry of the list.", Format: "uint64"},
	"id_of":       {Type: number, Description: "In place of id: the command of this batch, counted from 0, that adds the entry."},
	"parent_of":   {Type: number, Description: "In place of parent: the command of this batch, counted from 0, that adds it."},

	// Files.
	"?format":          {Description: "The format of the file.", Enum: formatNames()},
	"?dry_run":         {Type: truth, Description: "Report what would be done, and change nothing."},
	"format":           {Description: "The format of the file."},
	"dry_run":          {Description: "Whether this only reports what would be done."},
	"added":            {Description: "Entries that were added."},
	"changed":          {Description: "Entries that existed and were changed."},
	"left":             {Description: "Entries that already were as in the file."},
	"refused":          {Description: "Entries that were not imported because something was wrong with them."},
	"skipped":          {Description: "Things in the file that are not entries."},
	"lines":            {Description: "What was done with each entry, in the order of the file. At most 10,000; lines with remarks are listed first."},
	"line":             {Description: "The line of the file where the entry begins, from 1."},
	"did":              {Description: "What was done with it.", Enum: []any{api.DidAdd, api.DidChange, api.DidLeave, api.DidRefuse, api.DidSkip}},
	"remarks":          {Description: "Why it was refused, or what was not understood."},
	"omitted":          {Description: "How many lines are not listed."},
	"revs":             {Description: "The revisions of all changes, in order. To undo the import, undo them from the last to the first."},
	"ImportReport.rev": {Description: "The revision of the last change, or 0 if nothing was changed."},
	"Problem.import":   {Description: "For an import that broke off: what it had done by then."},

	// Trash and history.
	"?purge":           {Type: truth, Description: "Delete permanently, with the history."},
	"?deleted":         {Type: truth, Description: "Only lists in the trash."},
	"?as":              {Description: "Another name for the restored list. No list may have or have had it.", MaxLength: todo.MaxListName},
	"trash_days":       {Description: "How many days deleted entries and lists stay in the trash.", Minimum: openapi.Int(1), Maximum: openapi.Int(todo.MaxTrashDays)},
	"quota_mib":        {Description: "How many MiB the lists of each person may hold, with their trash. Absent or 0: no quota. It applies only with accounts.", Maximum: openapi.Int(todo.MaxQuotaMiB)},
	"alert_after":      {Description: "How long a node is down before admins get an alert, from 1s to 168h. Absent or empty: 5m."},
	"push_contact":     {Description: "A mailto: or https: address at which push services can reach the operator. Absent or empty: none."},
	"holds_version":    {Description: "The member runs with --hold-version, so the version of the cluster does not rise."},
	"stuck_ms":         {Description: "For how many milliseconds the member has made no progress applying the log. Absent below 5 seconds."},
	"events_mib":       {Description: "How many MiB of changes are kept for clients that follow them. The last 1,000 changes are always kept, and none longer than 24 hours. A lower value takes effect with the next changes.", Minimum: openapi.Int(1), Maximum: openapi.Int(todo.MaxEventsMiB)},
	"trash":            {Description: "Deleted entries, by id."},
	"FoundTrash.trash": {Description: "Deleted entries, newest first."},
	"Trashed":          {Description: "A deleted entry, as it was."},
	"deleted":          {Description: "When it was deleted, in UTC."},
	"deleted_rev":      {Description: "The revision that deleted it. It can be undone."},
	"with":             {Description: "The entry with which this one was deleted, as its subtask. Absent if it was deleted by itself."},
	"EntryChange":      {Description: "What one command changed in an entry."},
	"EntryChange.time": {Description: "When it was changed, in UTC."},
	"EntryChange.op":   {Description: "add, patch for any change of fields, delete or restore. An add has no rev."},
	"by":               {Description: "Who changed it. Absent while there are no accounts."},
	"fields":           {Description: "The fields that changed, by name."},
	"FieldChange.from": {Description: "The value before, or null."},
	"FieldChange.to":   {Description: "The value after, or null."},
	"Undo.rev":         {Description: "The revision to undo.", Minimum: openapi.Int(1)},
	"History.changes":  {Description: "Changes, newest first."},

	// Lists.
	"colour":          {Description: "As #rrggbb. Answers have it in lower case.", Pattern: `^(#[0-9A-Fa-f]{6})?$`},
	"archived":        {Type: truth, Description: "Clients hide an archived list unless somebody asks for it."},
	"sort":            {Description: "The order in which clients show the entries by default.", MaxLength: todo.MaxSort},
	"List.title":      {Description: "Shown in place of the name."},
	"ListPatch.title": {Description: "Shown in place of the name.", MaxLength: todo.MaxTitle},
	"List.deleted":    {Description: "When it was deleted, in UTC. Only lists in the trash have it."},
	"List.tz":         {Description: "The time zone in which its days begin and its times without a zone are meant: the last one that its owner sent with a change, or set with tz. Without one, the owner's preference tz applies.", Examples: []any{"Europe/Zurich"}},
	"ListPatch.tz":    {Description: "The time zone of its days and of times without a zone, by its IANA name. Only the owner may change it.", MaxLength: 64, Examples: []any{"Europe/Zurich"}},
	"ListPatch.name":  {Description: "The new name. No other list may have or have had it.", MinLength: 1, MaxLength: todo.MaxListName},

	// Preferences.
	"Preferences":            {Description: "What a person has set for all devices."},
	"Preferences.lists":      {Description: "Lists in the order in which you want to see them. Others follow by name."},
	"PreferencesPatch.lists": {Description: "Lists in the order in which you want to see them. Others follow by name."},
	"remind_at":              {Description: "The time of day at which to-dos with only a date remind you, 09:00 if it is not set. It applies to your own lists, for everybody who sees them.", Examples: []any{"08:30"}},
	"filters":                {Description: "Filters that you want to keep.", MaxItems: maxFilters},
	"NamedFilter":            {Description: "A filter with a name."},
	"NamedFilter.name":       {Description: "What you call it.", MinLength: 1, MaxLength: todo.MaxTitle},
	"NamedFilter.filter":     {Description: "The filter, in the language of the parameter filter.", MinLength: 1, MaxLength: filter.MaxBytes},

	// Bulk.
	"Bulk.op":     {Description: "The operation.", Enum: []any{"patch", "delete", "move", "copy"}},
	"add_tags":    {Description: "With patch: tags to add to those that the entries have.", MaxItems: todo.MaxEntryTags, Items: &openapi.Schema{MinLength: 1, MaxLength: todo.MaxTag}},
	"remove_tags": {Description: "With patch: tags to remove.", MaxItems: todo.MaxEntryTags, Items: &openapi.Schema{MinLength: 1, MaxLength: todo.MaxTag}},
	"filter":      {Description: "Which entries to change, in the language of the parameter filter.", MinLength: 1, MaxLength: filter.MaxBytes},
	"Bulk.uid":    {Absent: true},
	"Bulk.to":     {Description: "The list that the entries go to.", MaxLength: todo.MaxListName},
	"ids":         {Description: "The entries that were changed or, with dry_run, would be."},

	// Search.
	"near":           {Description: "No entry has the words. These entries have similar ones."},
	"Search.more":    {Type: truth, Description: "Whether there are more results."},
	"Search.entries": {Description: "The best matches first."},
	"more":           {Type: truth, Description: "There are more changes: call again at once."},

	"results":   {Description: "One for each command, in order."},
	"entry":     {Description: "The entry after the change. Absent after a delete."},
	"?limit":    {Type: number, Description: "The most rows on a page.", Minimum: openapi.Int(1), Maximum: openapi.Int(todo.MaxPage), Default: todo.DefaultPage},
	"?cursor":   {Description: "The next of the previous page. It is opaque, and only valid for the same query."},
	"?from":     {Description: "Only entries from this day on.", Format: "date"},
	"?to":       {Description: "Only entries up to this day.", Format: "date"},
	"?done":     {Type: truth, Description: "Only entries that are done (true) or open (false)."},
	"?date":     {Description: "Only entries of this day.", Format: "date"},
	"?overdue":  {Type: truth, Description: "Only entries that are open and were due before now (true), or only the others (false)."},
	"?due":      {Description: "Only entries due on a day. <, <=, =, !=, >= and > compare. A day is a date, today, tomorrow, yesterday or a weekday, and can have days (+7) or weeks (+1w) added.", Examples: []any{"<=today+7"}},
	"?tag":      {Description: "Only entries with this tag. Case and accents do not matter.", Examples: []any{"home"}},
	"?priority": {Description: "Only entries of this priority. <, <=, =, !=, >= and > compare. 0 finds those without one.", Examples: []any{"<=3"}},
	"?q":        {Description: "Only entries with this text in title, notes or tags. Case and accents do not matter.", Examples: []any{"oat milk"}},
	"?has":      {Description: "Only entries with all of these, separated by commas: " + strings.Join(filter.HasNames(), ", ") + ". sub means subtasks.", Examples: []any{"notes,date"}},
	"?parent":   {Description: "Only subtasks of this entry. 0 finds entries that are not subtasks.", Examples: []any{"0"}},
	"?filter": {Description: "Only entries that match this expression. Combine terms with ! (not), & or a space (and), | (or) and parentheses. Terms are done, open, overdue, today, due<today+7, date>=2026-11-28, " +
		"p1, p<=3, #home, has:notes, no:date, parent:7, id<=20, words and \"texts\". These fields can be compared with a day: " + strings.Join(filter.DayNames(), ", ") + ". An error names the column.", MaxLength: filter.MaxBytes, Examples: []any{"due<today+7 & #home & !done | p1"}},
	"?sort":        {Description: "Up to four of " + strings.Join(filter.SortNames(), ", ") + ", separated by commas. A - reverses one. Entries without a value come last. Titles are compared by their first 128 bytes.", Examples: []any{"due,-priority"}},
	"?fields":      {Description: "The fields to send, separated by commas. Default: all.", Examples: []any{"id,title"}},
	"?tz":          {Description: "The time zone that decides which day is today, by its IANA name. Default: that of the list.", MaxLength: 64, Examples: []any{"Europe/Zurich"}},
	"?scope":       {Description: "What a new date of a repeating entry moves. occurrence: only the current one, so the rhythm stays. series: all. Default: the series, unless its current occurrence was moved before. It needs cluster version 2.", Enum: []any{"occurrence", "series"}},
	"?prefix":      {Description: "Only lists whose names begin with this.", MaxLength: todo.MaxListName},
	"?consistency": {Description: "How fresh the answer must be. linearizable sees every write that was acknowledged before the read began. stale is the node's own copy, always available. auto is linearizable while there is a leader, else stale.", Enum: []any{"linearizable", "stale", "auto"}},
	"Entry":        {Description: "One to-do. Fields without a value are absent."},
	"AddEntry":     {Description: "A new to-do, by its fields or as a typed line in quick."},
	"Quick":        {Description: "A typed line."},
	"QuickResult":  {Description: "What a typed line means."},
	"quick":        {Description: "The to-do as a person types it: title, date, time, repeat, #tags and p1 to p9 in one line. With it, tz in the body is that person's time zone, unless the query names one."},
	"text":         {Description: "The line, or a part of it."},
	"literal":      {Description: "Parts of the line that belong to the title, whatever they look like.", Items: &openapi.Schema{}},
	"lang":         {Description: "The language of dates and repeats in the line. English is always read.", Enum: []any{"en", "de"}},
	"date_order":   {Description: "How the person writes 5/6. Without it such a date stays in the title.", Enum: []any{"dmy", "mdy", "ymd"}},
	"at":           {Description: "When the line was typed; now if left out. Today and tomorrow are counted from it."},
	"Quick.date":   {Description: "The date of the to-do, if it has one already. A repeat in the line begins there.", Format: "date"},
	"Quick.tz":     {Description: "The time zone of the person who typed the line, by its IANA name; UTC if left out.", MaxLength: 64, Examples: []any{"Europe/Berlin"}},
	"parts":        {Description: "The line in pieces. Joined, their texts are the line."},
	"QuickPart":    {Description: "A piece of the line."},
	"as":           {Description: "What the piece was read as; absent for title.", Enum: []any{"", "date", "time", "repeat", "tag", "priority"}},
	"NewEntry":     {Description: "The fields of an entry that can be set."},
	"EntryPatch":   {Description: "The fields to change. null removes a value."},
	"Command":      {Description: "One command of a batch. A patch changes only the fields that it names."},
	"Command.date": {Description: "A day, as 2006-01-02. In a patch \"\" removes it.", Pattern: `^([0-9]{4}-[0-9]{2}-[0-9]{2})?$`},

	// Pages of entries.
	"Entries.entries":      {Description: "A page of entries.", Items: &openapi.Schema{Ref: partialEntry}},
	"FoundEntries.entries": {Description: "A page of entries.", Items: &openapi.Schema{Ref: partialEntry}},
	"EntryPart":            {Description: "One to-do. Fields without a value are absent, and so are those that the parameter fields does not name."},

	// Lists.
	"name":         {Description: "The name of the list.", MinLength: 1, MaxLength: todo.MaxListName},
	"List.id":      {Description: "Stays the same when the list is renamed or restored, and is the same for everybody. It is sent only if the request has `Prefer: list-ids`."},
	"unshared":     {Type: truth, Description: "With delete_list: the list still exists, but is no longer shared with you."},
	"List.entries": {Description: "How many entries it has."},
	"open":         {Description: "How many of them are open."},
	"lists":        {Description: "Lists in the byte order of their names."},

	// Changes.
	"BatchChange.op": {Description: "The operation. keep is what an undo left as it is, because it was changed since. reminder only comes as an event: a reminder of the entry rang, and nothing changed.", Enum: []any{"add", "put", "patch", "delete", "delete_list", "add_list", "patch_list", "restore_list", "purge_list", "move", "copy", "place", "restore", "purge", "share", "keep", "reminder"}},
	"Synced.entries": {Description: "Entries that changed since the cursor, as they are now. With reset, all entries."},
	"reset":          {Description: "Drop what you have of the list: this answer starts again from the beginning."},
	"gone":           {Description: "The ids of entries that no longer exist."},
	"cursor":         {Description: "Send it with the next call. It is opaque."},
	"from":           {Description: "Where the entry was moved or copied from."},
	"Change":         {Description: "What one command changed. The kind of the event is the op of its only item, or batch."},
	"Change.time":    {Description: "When it was changed, in UTC."},
	"items":          {Description: "The changes, in order. The stream of a list has only the items of that list."},
	"?since":         {Description: "Start after this event, given by its id or by a revision as in Todod-Index. Default: start with the next change. Last-Event-ID takes precedence."},

	// The cluster.
	"Cluster.id":          {Description: "The id of the node that answers."},
	"Member.id":           {Description: "The id of the node."},
	"Join.id":             {Description: "The id of the node: 1 to 64 of A-Za-z0-9._-, not starting with a dot.", MinLength: 1, MaxLength: 64},
	"leader":              {Description: "The id of the leader, or \"\" if none is known."},
	"term":                {Description: "The Raft term."},
	"commit":              {Description: "The index of the last committed log entry that this node knows of."},
	"applied":             {Description: "The index of the last log entry that the node applied."},
	"snapshot":            {Description: "The index of the last log entry in the newest snapshot of the node."},
	"state":               {Description: "Whether the node belongs to a cluster.", Enum: []any{"empty", "joining", "member", "repairing"}},
	"host":                {Description: "The host name or IP address that people use for the cluster. By default the node chooses an address."},
	"port":                {Description: "The port for HTTPS, 443 by default."},
	"proxies":             {Description: "IP addresses or networks of proxies that speak HTTPS in place of the node."},
	"restarts":            {Description: "Whether the node starts again with these addresses."},
	"closed":              {Description: "A public address to which the host name leads, if other nodes cannot reach this one there. Left out if there is none."},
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
	"backup_error":        {Description: "Why its last scheduled backup failed. Absent after a good one."},
	"certificate_error":   {Description: "Which of its certificates has expired or is not being renewed, and why."},
	"certificate_expired": {Description: "One of its certificates has expired."},

	"non_voter":        {Description: "The node is a full copy that gets no vote until it is promoted."},
	"voter":            {Description: "Whether the node votes."},
	"alive":            {Description: "Whether the node responds. null if not known."},
	"last_contact_ms":  {Description: "Milliseconds since the last contact, or -1 for never."},
	"disk":             {Description: "The state of its disk: ok, slow, low or stalled. \"\" if not known, as for a member that is down."},
	"disk_free_bytes":  {Description: "Free bytes on its disk, or 0 if not known."},
	"addr":             {Description: "The HTTP address of a member of the cluster to join, as HOST:PORT."},
	"token":            {Description: "A join token from `todod token`."},
	"nodes":            {Description: "How many nodes the token admits. Default: enough for a cluster of three, at least one."},
	"replace":          {Description: "The id of a member that the new node replaces. It is removed, and the new node may take its id."},
	"ends":             {Description: "When the token ends, in UTC."},
	"to":               {Description: "The id of the new leader, or \"\" for any voter."},
	"processes":        {Description: "The running list processes."},
	"started":          {Description: "When it started, in UTC."},
	"handled":          {Description: "How many commands it has handled."},
	"waiting":          {Description: "How many commands wait in its mailbox."},
	"node":             {Description: "The id of a node."},
	"type":             {Description: "The kind of event."},
	"Event.time":       {Description: "When it happened, in UTC."},
	"chain":            {Description: "The hash of everything that was applied."},
	"set":              {Description: "The hash of everything that is stored."},
	"epoch":            {Description: "Counts restores. Entity tags and cursors of another epoch are refused."},
	"Restored.lists":   {Description: "How many lists the backup has."},
	"Restored.entries": {Description: "How many entries the backup has."},
	"made":             {Description: "When the backup was made, in UTC."},
	"sha256":           {Description: "The hash of the backup."},
	"new_names":        {Description: "People whose names in the backup belong to others in this cluster, each with the new name."},
	"?stolen":          {Type: truth, Description: "Somebody else may have the node's disk: end all sessions, tokens and links, and the secret of --secret-file."},
	"?foreign":         {Type: truth, Description: "Accept a backup of another cluster."},

	// Errors.
	"Problem":       {Description: "An error (RFC 9457)."},
	"status":        {Description: "The HTTP status."},
	"detail":        {Description: "One sentence for a person."},
	"code":          {Description: "The kind of error. It is stable, so programs should act on it."},
	"outcome":       {Description: "Whether a write took effect.", Enum: []any{"not_applied", "applied", "unknown"}},
	"current":       {Description: "With 409, 410 and 412: the current entry, in the list where it is now."},
	"Problem.type":  {Description: "Always about:blank. code tells errors apart."},
	"Problem.title": {Description: "The name of the status."},

	"Problem.reason":  {Description: "Tells refusals with the same code apart, such as no_list, no_entry, uid_taken or over_quota. It is stable. New ones may be added."},
	"Problem.field":   {Description: "The field or parameter whose value is wrong: with 400, and with 409 for an assignee or a rotation."},
	"Problem.command": {Description: "The index of the refused command of a batch, from 0."},
})

// plainWords adds the plain fields of todo.FieldTable and the words about accounts to a glossary.
func plainWords(words openapi.Words) openapi.Words {
	maps.Copy(words, accountWords)
	maps.Copy(words, addressWords)
	maps.Copy(words, assigneeWords)
	maps.Copy(words, importReportWords)
	maps.Copy(words, reminderWords)
	maps.Copy(words, linkWords)
	maps.Copy(words, sectionWords)
	maps.Copy(words, noticeWords)
	for _, f := range todo.Plain() {
		word := openapi.Schema{Description: f.About}
		if f.Day {
			word.Format = "date"
		}
		words[f.Name] = word
	}
	return words
}

// codeDescriptions has a sentence for each error code.
var codeDescriptions = map[api.Code]string{
	api.CodeInvalid:      "something in the request is wrong; detail names the field.",
	api.CodeSignedOut:    "nobody is signed in, or the session or token has ended.",
	api.CodeForbidden:    "you may not do that, or a web page of another site tried to.",
	api.CodeLocked:       "too many wrong passwords: wait for Retry-After.",
	api.CodeNotFound:     "there is no such list, entry, member or path.",
	api.CodeMethod:       "the path has other methods.",
	api.CodeConflict:     "the change does not fit the current state.",
	api.CodeGone:         "a cursor or event id is too old, from before a restore or from another release: start again without it.",
	api.CodeMoved:        "the entry is in another list now; current has it.",
	api.CodePrecondition: "If-Match or If-None-Match does not hold.",
	api.CodeTooLarge:     "the body is too large.",
	api.CodeMediaType:    "the body has the wrong Content-Type or Content-Encoding.",
	api.CodeMisdirected:  "the Host header names neither this machine nor the node, or a proxy sent a host that the node does not know.",
	api.CodeKeyReused:    "the idempotency key was used with another request.",
	api.CodeKeysFull:     "too many new idempotency keys in the last minute.",
	api.CodeMailboxFull:  "too many commands wait for this list.",
	api.CodeNoLeader:     "the cluster has no leader, or none that a majority confirms.",
	api.CodeOverloaded:   "this node or the leader has too much to do.",
	api.CodeBehind:       "the node did not reach Todod-Min-Index in time.",
	api.CodeClock:        "the clock of the leader is too far off.",
	api.CodeJoining:      "the node is joining a cluster.",
	api.CodeStopping:     "the node is stopping.",
	api.CodeStalled:      "a disk does not respond.",
	api.CodeTimeout:      "time ran out; the write may have been applied.",
	api.CodeStorage:      "the disks are full.",
	api.CodeVersion:      "not every node of the cluster can read this change yet.",
	api.CodeInternal:     "a bug, or a failure of the machine.",
}

var info = openapi.Info{
	Title:   "todod",
	Summary: "To-do lists that survive the loss of a machine.",
	Version: "1",
	Description: `Any node of a cluster answers any request. Bodies are JSON in UTF-8, at most 1 MiB. Unknown fields, unknown parameters and duplicate names are refused.

A write is acknowledged when a majority of the nodes has it on disk. After that it is never lost. Errors are problems (RFC 9457) with a code for programs. For a write they also have an outcome: not_applied, applied or unknown. HEAD works wherever GET does.

Entity tags, cursors and event ids are opaque. New fields, parameters, codes and kinds of events may be added within /v1, so ignore what you do not know.`,
}
