package deliver

import (
	"cmp"
	"time"

	"todod/fsm"
	"todod/server/languages"
)

// wireNotice is a notice in the body of a webhook or of Web Push.
type wireNotice struct {
	List  string `json:"list"`
	ID    uint64 `json:"id"`
	Title string `json:"title"`
	What  string `json:"what"`
	By    string `json:"by,omitempty"`
	Date  string `json:"date,omitempty"`
	Time  string `json:"time,omitempty"`
	Turn  bool   `json:"turn,omitempty"`
	URL   string `json:"url,omitempty"`

	Text     string `json:"text,omitempty"`      // the beginning of a comment, or the name of its file
	FileType string `json:"file_type,omitempty"` // the media type of that file
}

func wireNotices(all []fsm.Notice, base string) (out []wireNotice) {
	for i := range all {
		x := &all[i]
		date, clock := x.Date, x.Time
		if x.What == fsm.NoticeAssigned {
			date, clock, _ = localDue(&x.Due)
		}
		out = append(out, wireNotice{x.List, x.ID, x.Title, x.What.String(),
			x.By, date, clock, x.Turn, linkToNotice(x, base), x.Text, x.FileType})
	}
	return out
}

func linkToNotice(x *fsm.Notice, base string) string {
	return linkTo(&fsm.Reminder{List: x.List, ID: x.ID}, base)
}

// wordNotices puts a message with notices into words.
func wordNotices(m *fsm.Message, base string, w *languages.Text) notice {
	count := uint64(len(m.Notices)) + m.More
	if x := &m.Notices[0]; count == 1 && m.Summary == "" {
		return notice{
			title: x.Title,
			link:  linkToNotice(x, base),
			lines: []line{{aboutNotice(x, titleOf(m, x.List), w), linkToNotice(x, base)}},
		}
	}
	n := notice{title: w.Say("changes", "n", int(count)), link: base, more: m.More}
	if day, err := time.Parse(time.DateOnly, m.Summary); err == nil {
		n.title = w.Say("summary", "day", dayText(day, w), "n", int(count))
	}
	for i := range m.Notices {
		x := &m.Notices[i]
		// A link for each notice would hide the list.
		n.lines = append(n.lines, line{text: x.Title + " (" + aboutNotice(x, titleOf(m, x.List), w) + ")"})
	}
	if base != "" {
		n.lines[len(n.lines)-1].link = base
	}
	return n
}

// aboutNotice says what happened to a to-do, or when it is due, and names its list.
func aboutNotice(x *fsm.Notice, list string, w *languages.Text) string {
	by := cmp.Or(x.By, w.Say("anAdmin"))
	switch x.What {
	case fsm.NoticeAssigned:
		when := x.Due
		when.List = list
		switch {
		case x.Turn:
			return w.Say("turn", "when", about(&when, w))
		case when.Date != "":
			return w.Say("assignedDue", "by", by, "when", about(&when, w))
		}
	case fsm.NoticeComment:
		if x.FileType != "" {
			return w.Say("attachment", "by", by, "list", list, "text", x.Text)
		}
		return w.Say("comment", "by", by, "list", list, "text", x.Text)
	case fsm.NoticeOverdue:
		return w.Say("overdue", "when", about(&fsm.Reminder{List: list, Date: x.Date}, w))
	case fsm.NoticeDue:
		return about(&fsm.Reminder{List: list, Time: x.Time}, w)
	}
	return w.Say(x.What.String(), "by", by, "list", list)
}
