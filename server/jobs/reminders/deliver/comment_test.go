package deliver

import (
	"math"
	"strings"
	"testing"
	"time"

	"todod/fsm"
)

// The notice of a comment or an attached file names its author. A comment stays plain text, even if it looks like a
// placeholder or a mention in a chat.
func TestCommentNotices(t *testing.T) {
	remark := fsm.Notice{What: fsm.NoticeComment, List: "home", Title: "Tap", By: "eve", Text: "Ask {by} <!channel>"}
	photo := fsm.Notice{What: fsm.NoticeComment, List: "home", Title: "Tap", By: "eve", Text: "tap.jpg", FileType: "image/jpeg"}
	for want, m := range map[string]fsm.Message{
		"Tap\ncomment by eve, home: Ask {by} <!channel>": {Notices: []fsm.Notice{remark}},
		"Tap\nDatei von eve, home: tap.jpg":              {Language: "de", Notices: []fsm.Notice{photo}},
	} {
		if got := textOf(&m, "").whole(math.MaxInt, verbatim); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}

	m := &fsm.Message{Notices: []fsm.Notice{remark, photo}}
	if slack := chatFieldsOf(textOf(m, "")).Text; !strings.Contains(slack, "Ask {by} &lt;!channel&gt;") {
		t.Errorf("a comment is markup in a chat: %q", slack)
	}
	body := string(bodyOf(m, time.Time{}, "", nil))
	if !strings.Contains(body, `"what":"comment","by":"eve","text":"tap.jpg","file_type":"image/jpeg"}`) {
		t.Errorf("a webhook gets %s", body)
	}
}
