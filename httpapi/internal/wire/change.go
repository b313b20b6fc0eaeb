package wire

import (
	"strconv"

	"todod/fsm"
	"todod/fsm/todo"
)

// AppendChange appends some items of a change as a server-sent event with an api.Change.
func AppendChange(b []byte, epoch uint64, c *fsm.Change, items []todo.Item) []byte {
	b = append(AppendEventID(b, epoch, c.Rev), "\nevent: "...)
	if len(items) == 1 {
		b = append(b, OpName(items[0].Kind)...)
	} else {
		b = append(b, "batch"...)
	}
	b = append(b, "\ndata: {\"rev\":"...)
	b = strconv.AppendUint(b, c.Rev, 10)
	b = append(b, `,"time":`...)
	b = appendTime(b, c.Time)
	b = appendField(b, `,"by":`, c.By)
	b = append(b, `,"items":[`...)
	for i := range items {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendItem(b, epoch, &items[i])
	}
	return append(b, "]}\n\n"...) // JSON has no line ends, so the data is one line
}

// ShowsEntry reports whether the API form of an item has the field entry.
func ShowsEntry(item *todo.Item) bool {
	switch item.Kind {
	case todo.Delete, todo.Purge:
		return false
	case todo.Undo: // an entry that the undo skipped has no rev if it was moved or purged
		return item.Entry.ID != 0 && item.Entry.Rev != 0
	}
	return item.Entry.ID != 0
}

// appendItem appends the JSON of an api.BatchChange, such as {"op":"delete","list":"work","id":7}.
func appendItem(b []byte, epoch uint64, item *todo.Item) []byte {
	b = append(append(b, `{"op":"`...), OpName(item.Kind)...)
	b = append(b, `","list":`...)
	b = AppendString(b, item.List)

	if item.Entry.ID != 0 { // otherwise the item is about a whole list
		b = append(b, `,"id":`...)
		b = strconv.AppendUint(b, item.Entry.ID, 10)
		if ShowsEntry(item) {
			b = append(b, `,"entry":`...)
			b = AppendEntry(b, epoch, item.List, &item.Entry)
		}
	}
	if item.Kind == todo.Delete {
		b = appendField(b, `,"uid":`, item.Entry.More.Get().UID)
	}

	// "from" names the original of a moved or copied entry, or the old name of a renamed list, which Left returns.
	if item.Origin.ID != 0 || item.Left().List != "" {
		b = append(b, `,"from":{"list":`...)
		b = AppendString(b, item.Origin.List)
		if item.Origin.ID != 0 {
			b = strconv.AppendUint(append(b, `,"id":`...), item.Origin.ID, 10)
		}
		b = append(b, '}')
	}

	// The list was not really deleted: the reader has only lost their share.
	if item.Unshared {
		b = append(b, `,"unshared":true`...)
	}

	if alarm := item.Alarm; alarm != nil {
		b = appendTime(append(b, `,"reminder":{"at":`...), alarm.At)
		if alarm.Date != "" {
			b = AppendString(append(b, `,"date":`...), alarm.Date)
		}
		b = append(b, '}')
	}
	return append(appendCount(b, `,"comment":`, item.Comment), '}')
}

// opNames maps kinds to op names. "keep" marks an item that an undo left unchanged.
var opNames = [...]string{
	todo.Add:           "add",
	todo.Put:           "put",
	todo.Patch:         "patch",
	todo.Delete:        "delete",
	todo.DeleteList:    "delete_list",
	todo.Move:          "move",
	todo.Copy:          "copy",
	todo.Arrange:       "place",
	todo.Untrash:       "restore",
	todo.Purge:         "purge",
	todo.Undo:          "keep",
	todo.PatchList:     "patch_list",
	todo.UntrashList:   "restore_list",
	todo.PurgeList:     "purge_list",
	todo.Share:         "share",
	todo.AddList:       "add_list",
	todo.Ring:          "reminder",
	todo.AddComment:    "comment",
	todo.DeleteComment: "delete_comment",
	todo.Check:         "check",
}

// OpName returns the name of a kind in the API.
func OpName(k todo.Kind) string {
	if int(k) < len(opNames) && opNames[k] != "" {
		return opNames[k]
	}
	return "other" // from a later version
}

// AppendEventID appends the line with the id of an event.
func AppendEventID(b []byte, epoch, rev uint64) []byte {
	b = strconv.AppendUint(append(b, "id: "...), epoch, 10)
	return strconv.AppendUint(append(b, '.'), rev, 10)
}
