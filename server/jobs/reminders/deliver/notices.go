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
		notice := &all[i]
		date, clock := notice.Date, notice.Time
		if notice.What == fsm.NoticeAssigned {
			date, clock, _ = localDue(&notice.Due)
		}
		out = append(out, wireNotice{notice.List, notice.ID, notice.Title, notice.What.String(),
			notice.By, date, clock, notice.Turn, linkToNotice(notice, base), notice.Text, notice.FileType})
	}
	return out
}

func linkToNotice(x *fsm.Notice, base string) string {
	return linkTo(&fsm.Reminder{List: x.List, ID: x.ID}, base)
}

// formatNotices returns the text of a message with notices, which are changes by other people or the items of a daily
// summary. A single change is titled by its to-do. Otherwise the title has the count, and each notice gets a line.
func formatNotices(m *fsm.Message, baseURL string, words *languages.Text) messageText {
	count := uint64(len(m.Notices)) + m.More
	if notice := &m.Notices[0]; count == 1 && m.Summary == "" {
		return messageText{
			title: notice.Title,
			link:  linkToNotice(notice, baseURL),
			lines: []line{{describeNotice(notice, listTitle(m, notice.List), words), linkToNotice(notice, baseURL)}},
		}
	}
	text := messageText{title: words.Say("changes", "n", int(count)), link: baseURL, more: m.More}
	if day, err := time.Parse(time.DateOnly, m.Summary); err == nil { // Summary is the date of a daily summary
		text.title = words.Say("summary", "day", dayText(day, words), "n", int(count))
	}
	for i := range m.Notices {
		notice := &m.Notices[i]
		details := describeNotice(notice, listTitle(m, notice.List), words)
		// Only the last line gets a link, because a URL after each notice would make the lines hard to read.
		text.lines = append(text.lines, line{text: notice.Title + " (" + details + ")"})
	}
	if baseURL != "" {
		text.lines[len(text.lines)-1].link = baseURL
	}
	return text
}

// describeNotice says what happened to a to-do, or when it is due, and names its list.
func describeNotice(notice *fsm.Notice, list string, words *languages.Text) string {
	actor := cmp.Or(notice.By, words.Say("anAdmin"))
	switch notice.What {
	case fsm.NoticeAssigned:
		when := notice.Due
		when.List = list
		switch {
		case notice.Turn: // people take turns at this to-do
			return words.Say("turn", "when", describeReminder(&when, words))
		case when.Date != "":
			return words.Say("assignedDue", "by", actor, "when", describeReminder(&when, words))
		}
	case fsm.NoticeComment:
		if notice.FileType != "" {
			return words.Say("attachment", "by", actor, "list", list, "text", notice.Text)
		}
		return words.Say("comment", "by", actor, "list", list, "text", notice.Text)
	case fsm.NoticeOverdue:
		return words.Say("overdue", "when", describeReminder(&fsm.Reminder{List: list, Date: notice.Date}, words))
	case fsm.NoticeDue:
		return describeReminder(&fsm.Reminder{List: list, Time: notice.Time}, words)
	}
	return words.Say(notice.What.String(), "by", actor, "list", list) // the name of the kind is the key of its text
}
