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

// NewSection is the body of POST /v1/lists/{list}/sections.
type NewSection struct {
	Name string `json:"name"`
}

// SectionPlace is the body of POST /v1/lists/{list}/sections/{name}/place. It names one other section.
type SectionPlace struct {
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// SectionNames returns the listed sections in their order. Entries may name further ones, which clients show last.
func (l *List) SectionNames() []string {
	if l.Sections == nil {
		return nil
	}
	return *l.Sections
}

// AddSection adds a section after the others, unless the list has it.
func (c *Client) AddSection(ctx context.Context, list, name string, opt WriteOptions) (List, Meta, error) {
	return write[List](ctx, c, http.MethodPost, listPath(list)+"/sections", NewSection{name}, opt)
}

// PlaceSection moves a section next to another, and keeps the order of the rest. It fails with CodeConflict if the list lacks one of
// the two.
func (c *Client) PlaceSection(ctx context.Context, list, section string, p SectionPlace, opt WriteOptions) (List, Meta, error) {
	path, err := sectionPath(list, section)
	if err != nil {
		return List{}, Meta{}, err
	}
	return write[List](ctx, c, http.MethodPost, path+"/place", p, opt)
}

// RenameSection renames a section in a list and in its entries, at most 999, as one change. If the list has a section with the new
// name, the two merge. It fails with CodeNotFound if there is no such section.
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
