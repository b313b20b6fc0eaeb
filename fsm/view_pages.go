package fsm

import "context"

// LimitPages makes Entries, Page, Trash, TrashOfAll, History and Delta end a page before its limit, once it holds about
// size bytes. Each page has at least one row. All but Delta also stop when ctx ends, and their result is then of no use.
func (v *View) LimitPages(ctx context.Context, size int) {
	v.pages.ctx = ctx
	v.pages.maxSize = size
}

// Reserver grants the memory for a page.
type Reserver interface {
	// Reserve is called with the size of a page so far, in bytes. It may block.
	Reserve(size int) error
}

// ReserveWith makes a page under LimitPages ask r for each row. If r fails, the page ends there, and is of no use.
func (v *View) ReserveWith(r Reserver) { v.pages.reserver = r }

// Reserve asks the view's Reserver, if it has one. It is for callers that collect a page themselves.
func (v *View) Reserve(size int) error {
	if v.pages.reserver == nil {
		return nil
	}
	return v.pages.reserver.Reserve(size)
}

// pageBudget counts the bytes of one page and the rows that were read for it. The zero value has no limit.
type pageBudget struct {
	ctx                 context.Context
	reserver            Reserver
	maxSize, size, rows int
}

// add counts the bytes of a row.
func (b *pageBudget) add(size int) {
	b.size += size
	mayEndEarly := b.maxSize > 0 // without LimitPages, the caller expects all rows
	if mayEndEarly && b.reserver != nil && b.reserver.Reserve(b.size) != nil {
		b.maxSize = b.size
	}
}

func (b *pageBudget) full() bool { return b.maxSize > 0 && b.size >= b.maxSize }

// cancelled counts a row, and reports whether the request is over.
func (b *pageBudget) cancelled() bool {
	b.rows++
	return b.rows%256 == 0 && b.ctx != nil && b.ctx.Err() != nil
}
