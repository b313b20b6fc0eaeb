package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// Reopen is the body of POST /v1/lists/{list}/entries/{id}/reopen.
type Reopen struct {
	Completed time.Time `json:"completed"` // Entry.Completed
}

// HandOver is the body of POST /v1/lists/{list}/entries/{id}/hand-over.
type HandOver struct {
	Assignee string `json:"assignee"`
}

// Occurrences has the next dates of an entry that repeats.
type Occurrences struct {
	Rev         uint64       `json:"rev"` // of the entry; 0 for a repeat that is not saved
	Occurrences []Occurrence `json:"occurrences"`
}

// Occurrence has the fields of Entry that say when it is due.
type Occurrence struct {
	Date string `json:"date"`
	Time string `json:"time,omitempty"`
	TZ   string `json:"tz,omitempty"`
}

// Occurrences returns up to 16 dates that follow the current one of an entry, if each is completed when it is due. zone decides
// which day is today. "" means the zone of the list.
func (c *Client) Occurrences(ctx context.Context, list string, id uint64, zone string, opt ReadOptions) (Occurrences, Meta, error) {
	v := url.Values{}
	if zone != "" {
		v.Set("tz", zone)
	}
	return read[Occurrences](ctx, c, entryPath(list, id)+"/occurrences", v, opt)
}

// RuleOccurrences is Occurrences for a repeat that is not saved. rule is an RRULE, and from is a value of RepeatFrom.
// The zone of first also decides which day is today. "" means UTC.
func (c *Client) RuleOccurrences(ctx context.Context, first Occurrence, rule, from string, opt ReadOptions) (Occurrences, Meta, error) {
	v := url.Values{"date": {first.Date}, "repeat": {rule}}
	for name, value := range map[string]string{"time": first.Time, "tz": first.TZ, "repeat_from": from} {
		if value != "" {
			v.Set(name, value)
		}
	}
	return read[Occurrences](ctx, c, "/v1/occurrences", v, opt)
}

// OccurrencesQuery is the body of POST /v1/occurrences: up to 100 entries, and up to 125 days from From to To.
type OccurrencesQuery struct {
	Entries []EntryName `json:"entries"`
	From    string      `json:"from"`
	To      string      `json:"to"`
}

// EntryName names an entry of a list.
type EntryName struct {
	List string `json:"list"`
	ID   uint64 `json:"id"`
}

// FoundOccurrences has the next dates of several entries.
type FoundOccurrences struct {
	Entries []EntryOccurrences `json:"entries"`
}

// EntryOccurrences has the next dates of one of several entries.
type EntryOccurrences struct {
	List        string       `json:"list"`
	ID          uint64       `json:"id"`
	Rev         uint64       `json:"rev"`
	Occurrences []Occurrence `json:"occurrences"`
}

// FindOccurrences is Occurrences for several entries and a range of days. The dates of each entry go on to the first one after
// that range. An entry that does not exist is left out.
func (c *Client) FindOccurrences(ctx context.Context, q OccurrencesQuery, zone string) (FoundOccurrences, error) {
	path := "/v1/occurrences"
	if zone != "" {
		path += "?tz=" + url.QueryEscape(zone)
	}
	out, _, err := write[FoundOccurrences](ctx, c, http.MethodPost, path, q, WriteOptions{})
	return out, err
}

// ReopenEntry takes back the last completion of an entry that repeats, which restores its date and its turn. completed is
// Entry.Completed. It fails with CodeConflict if the entry was completed, reopened, rescheduled or assigned since, and with CodeGone
// if its history lacks the completion.
func (c *Client) ReopenEntry(ctx context.Context, list string, id uint64, completed time.Time, opt WriteOptions) (Entry, Meta, error) {
	return write[Entry](ctx, c, http.MethodPost, entryPath(list, id)+"/reopen", Reopen{completed}, opt)
}

// SkipEntry moves an entry that repeats to its next date. It completes nothing, and the assignee stays. It fails with CodeConflict
// if there is no next date.
func (c *Client) SkipEntry(ctx context.Context, list string, id uint64, opt WriteOptions) (Entry, Meta, error) {
	return write[Entry](ctx, c, http.MethodPost, entryPath(list, id)+"/skip", nil, opt)
}

// HandOverEntry gives the current turn of an entry to another person. The rotation then goes on after Entry.InsteadOf. It fails with
// CodeConflict if the entry has no rotation.
func (c *Client) HandOverEntry(ctx context.Context, list string, id uint64, assignee string, opt WriteOptions) (Entry, Meta, error) {
	return write[Entry](ctx, c, http.MethodPost, entryPath(list, id)+"/hand-over", HandOver{assignee}, opt)
}

// Swapped returns a patch that exchanges the person whose turn it is with another in the rotation, and assigns the other. Send it with
// IfMatch. ok is false unless they are two people of the rotation.
func Swapped(e Entry, other string) (p EntryPatch, ok bool) {
	rotation := slices.Clone(e.Rotation)
	i, j := slices.Index(rotation, cmp.Or(e.InsteadOf, e.Assignee)), slices.Index(rotation, other)
	if i < 0 || j < 0 || i == j {
		return p, false
	}
	rotation[i], rotation[j] = rotation[j], rotation[i]
	return EntryPatch{Assignee: &other, Rotation: &rotation}, true
}
