package deliver

import (
	"cmp"
	"fmt"
	"time"

	"todod/fsm"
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
}

func wireNotices(all []fsm.Notice, base string) (out []wireNotice) {
	for i := range all {
		x := &all[i]
		date, clock := x.Date, x.Time
		if x.What == fsm.NoticeAssigned {
			date, clock, _ = localDue(&x.Due)
		}
		out = append(out, wireNotice{x.List, x.ID, x.Title, x.What.String(), x.By, date, clock, x.Turn, linkToNotice(x, base)})
	}
	return out
}

func linkToNotice(x *fsm.Notice, base string) string {
	return linkTo(&fsm.Reminder{List: x.List, ID: x.ID}, base)
}

// wordNotices puts a message with notices into words.
func wordNotices(m *fsm.Message, base string) notice {
	count := uint64(len(m.Notices)) + m.More
	if x := &m.Notices[0]; count == 1 && m.Summary == "" {
		return notice{title: x.Title, link: linkToNotice(x, base), lines: []line{{aboutNotice(x), linkToNotice(x, base)}}}
	}
	n := notice{title: fmt.Sprintf("%d changes in your lists", count), link: base, more: m.More}
	if day, err := time.Parse(time.DateOnly, m.Summary); err == nil {
		n.title = fmt.Sprintf("%s: %d to do", day.Format("Mon 2 Jan"), count)
	}
	for i := range m.Notices {
		x := &m.Notices[i]
		n.lines = append(n.lines, line{text: x.Title + " (" + aboutNotice(x) + ")"}) // a link for each would hide the list
	}
	if base != "" {
		n.lines[len(n.lines)-1].link = base
	}
	return n
}

// aboutNotice says what happened to a to-do, or when it is due, and names its list.
func aboutNotice(x *fsm.Notice) string {
	by := cmp.Or(x.By, "an admin")
	switch x.What {
	case fsm.NoticeAssigned:
		when := x.Due
		when.List = x.List
		where := about(&when)
		switch {
		case x.Turn:
			return "your turn, on " + where
		case when.Date != "":
			return "assigned to you by " + by + ", due " + where
		}
		return "assigned to you by " + by + ", " + where
	case fsm.NoticeOverdue:
		return "overdue since " + about(&fsm.Reminder{List: x.List, Date: x.Date})
	case fsm.NoticeDue:
		return about(&fsm.Reminder{List: x.List, Time: x.Time})
	}
	return x.What.String() + " by " + by + ", " + x.List
}
