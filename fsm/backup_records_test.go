package fsm

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// These tests build backups record by record, with the right counts and hash. Each bad record breaks only one rule.

const (
	craftedRev    = 9 // of the backup
	craftedLastID = 5 // of its list
)

// The cluster versions of crafted backups.
const atVersion2, atVersion3, atVersion4, atVersion6 = 2, 3, 4, 6

type craftedRecord struct {
	kind    byte
	payload []byte
}

type craftedBackup []craftedRecord

// encode returns a backup file with the records of b, correct counts and a correct hash, as a cluster of the given
// version would write it. The records of two people, ann and bob, come first, so that the others can refer to them.
func (b craftedBackup) encode(t *testing.T, version uint64) *bytes.Buffer {
	t.Helper()
	var file bytes.Buffer
	info := BackupInfo{Rev: craftedRev, Needs: version}
	w := newBackupWriter(&file, &info)
	counters := map[byte]*uint64{
		recPerson: &info.People, recList: &info.Lists, recEntry: &info.Entries,
		recTrash: &info.Trash, recTrace: &info.Traces, recKey: &info.Keys,
	}
	for _, record := range append(craftedBackup{craftPerson("ann"), craftPerson("bob")}, b...) {
		w.writeRecord(record.kind, record.payload)
		if counter := counters[record.kind]; counter != nil {
			*counter++
		}
	}
	if err := w.end(); err != nil {
		t.Fatal(err)
	}
	return &file
}

// wantGoodBackup checks that a backup of a cluster version with the records is accepted.
func wantGoodBackup(t *testing.T, version uint64, records ...craftedRecord) {
	t.Helper()
	if _, err := CheckBackup(craftedBackup(records).encode(t, version)); err != nil {
		t.Errorf("a good backup of version %d was refused: %v", version, err)
	}
}

// wantDamagedBackups checks that each backup of a cluster version is refused as damaged, with the message.
func wantDamagedBackups(t *testing.T, version uint64, message string, cases map[string]craftedBackup) {
	t.Helper()
	for name, backup := range cases {
		_, err := CheckBackup(backup.encode(t, version))
		if !errors.Is(err, machine.ErrDamaged) || !strings.Contains(err.Error(), message) {
			t.Errorf("%s: got the error %v, want %q", name, err, message)
		}
	}
}

func (r craftedRecord) withExtraByte() craftedRecord {
	return craftedRecord{r.kind, append(bytes.Clone(r.payload), 0)}
}

func craftPerson(name string) craftedRecord {
	person := Person{ID: idOf(name), Name: name, Role: Admin}
	isFirst := appendBool(nil, name == "ann")
	return craftedRecord{recPerson, person.append(appendBytes(isFirst, person.ID))}
}

// craftList returns the record of a list that claims to have so many entries, and so many open ones.
func craftList(entries, open uint64) craftedRecord {
	list := todo.List{Name: "home", Num: 1, Identity: 1, Rev: 1, LastID: craftedLastID, Entries: entries, Open: open}
	return craftedRecord{recList, appendBackupList(nil, &list)}
}

func craftIdempotencyKey() craftedRecord {
	payload := appendUvarints(make([]byte, keyHashSize), testTime)
	payload = appendBytes(payload, "fingerprint")
	return craftedRecord{recKey, appendBytes(payload, AppendResult(nil, &Result{}))}
}

// In a backup, the entries of a list have rising IDs, and match the list's counts of all and of open entries, which are
// the arguments of craftList.
func TestRecordOfAnEntry(t *testing.T) {
	open := func(id, rev uint64) craftedRecord {
		return craftedRecord{recEntry, appendEntry(nil, &todo.Entry{ID: id, Rev: rev, Title: "Milk"})}
	}
	done := craftedRecord{recEntry, appendEntry(nil, &todo.Entry{ID: craftedLastID, Title: "Tea", Done: true})}

	wantGoodBackup(t, atVersion6, craftList(2, 1), open(1, craftedRev), done)
	wantDamagedBackups(t, atVersion6, "an entry cannot be read", map[string]craftedBackup{
		"an extra byte":                  {craftList(1, 1), open(1, 1).withExtraByte()},
		"more entries than counted":      {craftList(0, 0), done},
		"more open entries than counted": {craftList(1, 0), open(1, 1)},
		"an ID twice":                    {craftList(2, 2), open(1, 1), open(1, 1)},
		"falling IDs":                    {craftList(2, 2), open(2, 1), open(1, 1)},
		"an ID above the list's last":    {craftList(1, 1), open(craftedLastID+1, 1)},
		"a rev above the backup's":       {craftList(1, 1), open(1, craftedRev+1)},
	})
}

func craftTrash(trashed todo.Trashed) craftedRecord {
	return craftedRecord{recTrash, appendTrashed(nil, &trashed)}
}

// In a backup, a list's trash comes before its history, with rising IDs that the list has assigned.
func TestRecordOfADeletedEntry(t *testing.T) {
	list := craftList(0, 0)
	deleted := func(id, rev uint64) craftedRecord {
		return craftTrash(todo.Trashed{Kind: todo.Deleted, Rev: rev, Entry: todo.Entry{ID: id, Title: "Milk"}})
	}

	wantGoodBackup(t, atVersion6, list, deleted(1, 1), deleted(craftedLastID, craftedRev))
	wantDamagedBackups(t, atVersion6, "an entry in the trash cannot be read", map[string]craftedBackup{
		"an extra byte":               {list, deleted(1, 1).withExtraByte()},
		"an ID twice":                 {list, deleted(1, 1), deleted(1, 1)},
		"falling IDs":                 {list, deleted(2, 1), deleted(1, 1)},
		"an ID above the list's last": {list, deleted(craftedLastID+1, 1)},
		"a rev above the backup's":    {list, deleted(1, craftedRev+1)},
		"after the history":           {list, craftChange(1, 1, 1), deleted(1, 1)},
		"after an idempotency key":    {list, craftIdempotencyKey(), deleted(1, 1)},
	})
}

// An entry that moved to another list leaves a record in the trash. Its title may be erased, but its other fields must
// be valid.
func TestRecordOfAMovedEntry(t *testing.T) {
	const entries, open = 0, 0
	list := craftList(entries, open)
	moved := func(toList, title, date string) craftedRecord {
		entry := todo.Entry{ID: 1, Title: title, Date: date}
		return craftTrash(todo.Trashed{Kind: todo.MovedAway, List: toList, ID: 1, Entry: entry})
	}
	const erased = ""

	wantGoodBackup(t, atVersion6, list, moved("work", "Milk", ""))
	wantGoodBackup(t, atVersion6, list, moved("work", erased, ""))
	wantDamagedBackups(t, atVersion6, "an entry in the trash has an invalid field", map[string]craftedBackup{
		"a list without a name":        {list, moved("", "Milk", "")},
		"a title that is not UTF-8":    {list, moved("work", "\xff", "")},
		"erased, with an invalid date": {list, moved("work", erased, "2023-13-01")},
	})

	// A backup from a peer is one that the log already names. The rules for texts differ between releases, so the
	// node must accept it even with an invalid list name and title.
	file := craftedBackup{list, moved("", "\xff", "")}.encode(t, atVersion6)
	if _, err := newNode(t).r.StageBackup(file, stagedByPeer); err != nil {
		t.Errorf("staging without the rules for texts failed: %v", err)
	}
}

func craftChange(entryID, count, rev uint64) craftedRecord {
	place := appendUvarints(nil, entryID, count)
	return craftedRecord{recTrace, appendTrace(place, &todo.Trace{Kind: todo.Patch, Rev: rev})}
}

// In a backup, history records are ordered by entry ID, and for each entry from the newest to the oldest. craftChange
// takes the entry's ID, the change's count within that entry's history, and its rev.
func TestRecordOfAChange(t *testing.T) {
	list := craftList(0, 0)

	wantGoodBackup(t, atVersion6, list,
		craftChange(1, 2, 2), craftChange(1, 1, 1), craftChange(craftedLastID, 1, craftedRev))
	wantDamagedBackups(t, atVersion6, "a change of an entry cannot be read", map[string]craftedBackup{
		"an extra byte":               {list, craftChange(1, 1, 1).withExtraByte()},
		"falling IDs":                 {list, craftChange(2, 1, 1), craftChange(1, 1, 1)},
		"a count twice":               {list, craftChange(1, 1, 1), craftChange(1, 1, 1)},
		"the oldest change first":     {list, craftChange(1, 1, 1), craftChange(1, 2, 2)},
		"an ID above the list's last": {list, craftChange(craftedLastID+1, 1, 1)},
		"the count 0":                 {list, craftChange(1, 0, 1)},
		"a rev above the backup's":    {list, craftChange(1, 1, craftedRev+1)},
		"after an idempotency key":    {list, craftIdempotencyKey(), craftChange(1, 1, 1)},

		// No input breaks this rule alone. The order starts at ID 0 and count 0, so ID 0 is always out of order too.
		"the ID 0": {list, craftChange(0, 1, 1)},
	})
}

// In a backup, shares follow their list in the order of account IDs. Each lets a known person (ann or bob) read or
// write. Only backups up to version 3 may have a stray share, which was made before there were accounts.
func TestRecordOfAShare(t *testing.T) {
	list := craftList(0, 0)
	share := func(personID string, right todo.Right) craftedRecord {
		return craftedRecord{recShare, append(appendBytes(nil, personID), byte(right))}
	}
	withAnn := share(idOf("ann"), todo.Read)
	withBob := share(idOf("bob"), todo.Write)
	stray := share("eve", todo.Read) // it has a name in place of an ID

	wantGoodBackup(t, atVersion6, list, withAnn, withBob)
	wantGoodBackup(t, atVersion3, list, stray)
	wantDamagedBackups(t, atVersion4, "a share cannot be read", map[string]craftedBackup{
		"an extra byte":            {list, withBob.withExtraByte()},
		"before the first list":    {withBob},
		"after an idempotency key": {list, craftIdempotencyKey(), withBob},
		"an unknown person":        {list, share(idOf("eve"), todo.Read)},
		"a stray share":            {list, stray},
		"a person twice":           {list, withBob, withBob},
		"falling IDs":              {list, withBob, withAnn},
		"no right":                 {list, share(idOf("bob"), todo.NoRight)},
		"a right above writing":    {list, share(idOf("bob"), todo.Write+1)},
	})
}

// In a backup, preferences come before the lists. Each has a name and a value, and belongs to a known person (ann or
// bob) or to nobody.
func TestRecordOfAPreference(t *testing.T) {
	preference := func(personID, name string, size int) craftedRecord {
		key := appendBytes(nil, personID+"/"+name)
		return craftedRecord{recPrefer, appendBytes(key, strings.Repeat("x", size))}
	}
	bob := idOf("bob")

	wantGoodBackup(t, atVersion6, preference("", "theme", 1), preference(bob, "theme", MaxPreference))
	wantDamagedBackups(t, atVersion6, "a preference cannot be read", map[string]craftedBackup{
		"an extra byte":     {preference(bob, "theme", 1).withExtraByte()},
		"after a list":      {craftList(0, 0), preference(bob, "theme", 1)},
		"an unknown person": {preference(idOf("eve"), "theme", 1)},
		"no name":           {preference(bob, "", 1)},
		"no value":          {preference(bob, "theme", 0)},
		"too long a value":  {preference(bob, "theme", MaxPreference+1)},
	})
}

// A row record copies one stored row into a backup. Its table must be one that backups of that version hold, and its
// key and payload must be valid for the table.
func TestRecordOfARow(t *testing.T) {
	list := craftList(0, 0)
	row := func(table byte, key string, payload ...byte) craftedRecord {
		return craftedRecord{recRow, appendBytes(appendBytes([]byte{table}, key), payload)}
	}
	subscription := row(tabNotify, "", byte(NoticeAdded))
	sharedAt := row(tabSharedAt, idOf("bob"), 1) // the rev at which the list was shared
	stray := row(tabSharedAt, "eve", 1)          // a name in place of an ID, which is tolerated only in this table
	const message = "a row cannot be read"

	wantGoodBackup(t, atVersion3, list, subscription, sharedAt, stray)
	wantDamagedBackups(t, atVersion2, message, map[string]craftedBackup{"a table of version 3": {list, sharedAt}})
	wantDamagedBackups(t, atVersion3, message, map[string]craftedBackup{
		"an extra byte":                     {list, subscription.withExtraByte()},
		"a table that backups omit":         {row(tabCredential, "hash", 1)},
		"before the first list":             {subscription},
		"an invalid payload":                {list, row(tabSharedAt, idOf("bob"), 0)},
		"a stray row with an extra byte":    {list, stray.withExtraByte()},
		"a stray row before the first list": {stray},
		"a stray row of another table":      {list, row(tabNotify, "eve", byte(NoticeAdded))},

		// No input breaks these rules alone, because each present table also checks the length of its keys.
		"too long a key":              {list, row(tabNotify, strings.Repeat("k", maxRowKey+1), byte(NoticeAdded))},
		"a key without an entry's ID": {list, row(tabComment, "short", 1)},
	})

	// A comment is valid with a full key: the entry's ID and the comment's number.
	comment := row(tabComment, numKey(tabComment, 1, 1)[1:], appendComment(nil, &todo.Comment{Text: "Oat milk"})...)
	wantGoodBackup(t, atVersion3, list, comment)
}
