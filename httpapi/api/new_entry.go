package api

// AsNew returns the settable fields of the entry, for a put after a read. The result shares its slices with the entry. Clear UID
// to store it under another key, and Parent to store it in another list.
func (e Entry) AsNew() NewEntry {
	return NewEntry{Title: e.Title, Date: e.Date, Done: e.Done, More: e.More}
}
