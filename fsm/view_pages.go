package fsm

import "context"

// LimitPages makes Entries, Page, Trash, TrashOfAll, History and Delta end a page before its limit, once it holds about
// size bytes. Each page has at least one row. All but Delta also stop when ctx ends, and their result is then of no use.
func (v *View) LimitPages(ctx context.Context, size int) { v.pages = pageBudget{ctx: ctx, most: size} }

// pageBudget counts the bytes of one page and the rows that were read for it. The zero value has no limit.
type pageBudget struct {
	ctx              context.Context
	most, size, rows int
}

func (b *pageBudget) full() bool { return b.most > 0 && b.size >= b.most }

// ended counts a row, and reports whether the request is over.
func (b *pageBudget) ended() bool {
	b.rows++
	return b.rows%256 == 0 && b.ctx != nil && b.ctx.Err() != nil
}
