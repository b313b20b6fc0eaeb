package wire

import (
	"strconv"

	"todod/fsm"
	"todod/fsm/todo"
)

// maxHookBody is the size in bytes above which the items of a webhook lose their entries.
const maxHookBody = 256 << 10

// HookBody returns the JSON of a webhook with a change or a reset. Its data is an api.Change, whose items may have "completed".
func HookBody(m *fsm.HookMessage) []byte {
	if m.Reset {
		return append(appendTime([]byte(`{"type":"reset","timestamp":`), m.Time), '}')
	}
	if !m.Short {
		if b := changeBody(m, appendItem); len(b) <= maxHookBody {
			return b
		}
	}
	return changeBody(m, appendBareItem)
}

// changeBody returns the JSON of a webhook for a change. appendOne encodes each item as an object.
func changeBody(m *fsm.HookMessage, appendOne func(b []byte, epoch uint64, item *todo.Item) []byte) []byte {
	b := appendTime([]byte(`{"type":"change","timestamp":`), m.Time)
	b = strconv.AppendUint(append(b, `,"data":{"rev":`...), m.Rev, 10)
	b = appendTime(append(b, `,"time":`...), m.Time)
	b = append(appendField(b, `,"by":`, m.By), `,"items":[`...)
	for i := range m.Items {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendOne(b, m.Epoch, &m.Items[i])
		if m.Completed[i] {
			b = append(b[:len(b)-1], `,"completed":true}`...) // replaces the item's closing brace
		}
	}
	return append(b, "]}}"...)
}

// appendBareItem is appendItem without the entry.
func appendBareItem(b []byte, epoch uint64, item *todo.Item) []byte {
	bare := *item
	bare.Entry.ID = 0
	b = appendItem(b, epoch, &bare)
	if item.Entry.ID == 0 {
		return b
	}
	return append(strconv.AppendUint(append(b[:len(b)-1], `,"id":`...), item.Entry.ID, 10), '}')
}
