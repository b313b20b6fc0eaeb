package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// The values of the view of a list.
const (
	ViewList  = "list"
	ViewBoard = "board"
)

// SectionPatch is the body of PATCH /v1/lists/{list}/sections/{name}.
type SectionPatch struct {
	Name string `json:"name"`
}

// SectionNames returns the listed sections in their order. Entries may name further ones, which clients show last.
func (l *List) SectionNames() []string {
	if l.Sections == nil {
		return nil
	}
	return *l.Sections
}

// RenameSection renames a section in a list and in its entries, at most 999, as one change. If the list has a section with the new
// name, the two merge. It fails with CodeNotFound if there is no such section, and needs cluster version 2.
func (c *Client) RenameSection(ctx context.Context, list, section, name string, opt WriteOptions) (List, Meta, error) {
	path, err := sectionPath(list, section)
	if err != nil {
		return List{}, Meta{}, err
	}
	return write[List](ctx, c, http.MethodPatch, path, SectionPatch{name}, opt)
}

// DeleteSection removes a section from a list and from its entries, like RenameSection. The entries stay.
func (c *Client) DeleteSection(ctx context.Context, list, section string, opt WriteOptions) (Meta, error) {
	path, err := sectionPath(list, section)
	if err != nil {
		return Meta{}, err
	}
	return c.drop(ctx, path, opt)
}

// sectionPath refuses names that would change the route. A proxy turns .../sections/.. into the path of the list.
func sectionPath(list, section string) (string, error) {
	if section == "" || section == "." || section == ".." {
		return "", &Error{Problem: Problem{Status: http.StatusBadRequest, Code: string(CodeInvalid), Outcome: NotApplied,
			Detail: fmt.Sprintf("section must not be %q", section)}}
	}
	return listPath(list) + "/sections/" + url.PathEscape(section), nil
}
