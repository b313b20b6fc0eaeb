package filter

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/fsm/todo"
	"todod/server/calendar/due"
)

var someTerms = []string{
	"done", "open", "overdue", "today", "due<today+7", "due>=monday-1w", "date=2026-11-28", "date!=2026-11-27",
	"created<=yesterday", "updated>today-3", "completed!=today", "p1", "p<=3", "priority>2", "#home", `#"next week"`,
	"has:date", "no:notes", "has:sub", "parent:1", "parent!=0", "id<3", "milk", `"a \"b\" & c"`, "title:Café",
	"notes!=x", "done:false", `"p1"`, "key:gh-1", "key:gh-*", `key:"gh-*"`, `key!="a b"*`, "key:*",
}

func genFilter() *rapid.Generator[string] {
	return rapid.Custom(func(t *rapid.T) string { return drawFilter(t, 4) })
}

// drawFilter generates the text of a valid filter with random spaces and parentheses, at most depth operators deep.
func drawFilter(t *rapid.T, depth int) string {
	if depth == 0 || rapid.IntRange(0, 3).Draw(t, "leaf") == 0 {
		return rapid.SampledFrom(someTerms).Draw(t, "term")
	}
	space := rapid.SampledFrom([]string{"", " ", "  "}).Draw(t, "space")
	switch rapid.IntRange(0, 3).Draw(t, "operator") {
	case 0:
		return "!" + space + "(" + drawFilter(t, depth-1) + ")"
	case 1:
		return drawFilter(t, depth-1) + space + "&" + space + drawFilter(t, depth-1)
	case 2:
		return drawFilter(t, depth-1) + space + "|" + space + drawFilter(t, depth-1)
	default: // a space also means "and"
		return "(" + space + drawFilter(t, depth-1) + ") " + drawFilter(t, depth-1)
	}
}

var someZones = []string{"", "UTC", "Europe/Berlin", "Pacific/Apia", "America/St_Johns", "No/Such"}

// genEntry generates entries from few values, so that filters often match and sort keys are often equal.
func genEntry() *rapid.Generator[todo.Entry] {
	dates := []string{
		"", "2026-11-20", "2026-11-26", "2026-11-27", "2026-11-28", "2026-11-29", "2026-12-05", "0001-01-01",
		"9999-12-31",
	}
	texts := []string{strings.Repeat("Ämilk", 50), "milk", "Buy MILK", "café", "x", `a "b" & c`, "p1"}
	return rapid.Custom(func(t *rapid.T) todo.Entry {
		near := rapid.Int64Range(1_795_000_000_000, 1_796_500_000_000) // Unix ms around 2026-11-28
		e := todo.Entry{
			ID:      rapid.Uint64Range(1, 5).Draw(t, "id"),
			Title:   rapid.SampledFrom(texts).Draw(t, "title"),
			Date:    rapid.SampledFrom(dates).Draw(t, "date"),
			Done:    rapid.Bool().Draw(t, "done"),
			Created: near.Draw(t, "created"),
			Updated: near.Draw(t, "updated"),
		}
		if !rapid.Bool().Draw(t, "more") {
			return e
		}

		e.More = &todo.More{
			Priority:  rapid.Uint8Range(0, 9).Draw(t, "priority"),
			Parent:    rapid.Uint64Range(0, 2).Draw(t, "parent"),
			Notes:     rapid.SampledFrom(append(texts, "")).Draw(t, "notes"),
			Tags:      rapid.SampledFrom([][]string{nil, {"home"}, {"Home", "next week"}}).Draw(t, "tags"),
			Completed: near.Draw(t, "completed"),
			Place: todo.Place{ // in the manual order
				Hi: rapid.Uint64Range(0, 3).Draw(t, "hi"),
				Lo: rapid.Uint64Range(0, 1).Draw(t, "lo"),
			},
		}
		if e.Date != "" && rapid.Bool().Draw(t, "timed") { // a time needs a date
			e.More.Time = rapid.SampledFrom([]string{"00:00", "09:30", "23:59"}).Draw(t, "time")
			e.More.TZ = rapid.SampledFrom(someZones).Draw(t, "tz")
		}
		return e
	})
}

// drawContext draws a reader in a real zone, at a time around 2026-11-28.
func drawContext(t *rapid.T) Context {
	z, err := due.Zone(rapid.SampledFrom(someZones[1:5]).Draw(t, "zone"))
	if err != nil {
		t.Fatal(err)
	}
	return Context{Now: time.UnixMilli(rapid.Int64Range(1_795_000_000_000, 1_796_500_000_000).Draw(t, "now")), Zone: z,
		HasSub: func(id uint64) bool { return id == 1 }}
}

// A filter and its canonical spelling are equal, and operators obey Boolean logic.
func TestCanonicalFormAndBooleanLogic(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		parse := func(text string) *Expr {
			e, err := Parse(text)
			if err != nil {
				t.Fatalf("Parse(%q) gave %v, want no error", text, err)
			}
			return e
		}
		a, b := genFilter().Draw(t, "a"), genFilter().Draw(t, "b")
		if e := parse(a); !reflect.DeepEqual(parse(e.String()), e) {
			t.Fatalf("%s is spelled %s, which is another filter", a, e)
		}

		c := drawContext(t)
		for _, e := range rapid.SliceOfN(genEntry(), 1, 5).Draw(t, "entries") {
			holds := func(text string) bool { return parse(text).Bind(c).Match(&e) }
			inA, inB := holds(a), holds(b)
			for text, want := range map[string]bool{
				"!(" + a + ")":              !inA,
				"(" + a + ") & (" + b + ")": inA && inB,
				"(" + a + ") (" + b + ")":   inA && inB,
				"(" + a + ") | (" + b + ")": inA || inB,
			} {
				if holds(text) != want {
					t.Fatalf("%s is %v of %+v, %+v", text, !want, e, e.More)
				}
			}

			// A matching entry lies within the range of dates that the filter reports. "" is an open end.
			from, to := parse(a).Bind(c).Dates()
			bounded := from != "" || to != ""
			tooLate := to != "" && e.Date > to
			outside := e.Date == "" || e.Date < from || tooLate
			if inA && bounded && outside {
				t.Fatalf("%s holds for %q, outside %q to %q", a, e.Date, from, to)
			}
		}
	})
}

// compare is an independent implementation of the sort order. An entry that lacks a field (a nil value) comes last in
// both directions, and the ID breaks ties.
func compare(s *Sorter, a, b *todo.Entry) int {
	for _, k := range s.order {
		va, vb := sortValue(s, k.field, a), sortValue(s, k.field, b)
		c := slices.Compare(va, vb)
		switch {
		case va == nil && vb == nil:
			c = 0
		case va == nil:
			return 1
		case vb == nil:
			return -1
		case k.descending:
			c = -c
		}
		if c != 0 {
			return c
		}
	}
	return cmp.Compare(a.ID, b.ID)
}

// sortValue returns a field of an entry as strings that sort as the field does, or nil if the entry lacks the field.
func sortValue(s *Sorter, f field, e *todo.Entry) []string {
	more := e.More
	if more == nil {
		more = &todo.More{}
	}
	number := func(numbers ...uint64) (padded []string) { // zeros in front make text order equal numeric order
		for _, n := range numbers {
			padded = append(padded, fmt.Sprintf("%020d", n))
		}
		return padded
	}

	date, clock := s.due(e) // in the reader's zone; clock is "" for an all-day entry
	switch {
	case f == fieldID:
		return number(e.ID)
	case f == fieldDate && e.Date == "",
		f == fieldDue && e.Date == "",
		f == fieldPriority && more.Priority == 0,
		f == fieldCompleted && more.Completed == 0:
		return nil
	case f == fieldDate:
		return []string{e.Date}
	case f == fieldDue && clock == "":
		return []string{date, "x"} // after every time of that day
	case f == fieldDue:
		return []string{date, clock}
	case f == fieldPriority:
		return number(uint64(more.Priority))
	case f == fieldTitle:
		return []string{string(appendTitle(nil, e.Title))} // folded and truncated
	case f == fieldCreated:
		return number(uint64(e.Created))
	case f == fieldUpdated:
		return number(uint64(e.Updated))
	case f == fieldCompleted:
		return number(uint64(more.Completed))
	}

	// The manual order remains. An entry that was never rearranged has the place of its ID.
	if more.Place == (todo.Place{}) {
		return number(e.ID, 0)
	}
	return number(more.Place.Hi, more.Place.Lo)
}

// For any sort order, the byte keys that a Sorter builds compare as their entries do in the model, compare.
// A key also fits MaxKey, and differs between lists.
func TestSortKeysMatchEntryOrder(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		fields := []string{"id", "due", "date", "priority", "title", "created", "updated", "completed", "order"}
		names := rapid.SliceOfNDistinct(rapid.SampledFrom(fields), 1, 4, rapid.ID[string]).Draw(t, "names")
		for i := range names {
			names[i] = rapid.SampledFrom([]string{"", "-"}).Draw(t, "down") + names[i]
		}
		o, err := ParseOrder(strings.Join(names, ","))
		if err != nil || o.String() != strings.Join(names, ",") {
			t.Fatalf("ParseOrder(%s) = %s, %v, want the same fields back", names, o, err)
		}

		sorter := o.Bind(drawContext(t))
		key := func(list string, e *todo.Entry) []byte { return sorter.Append(nil, list, e) }
		a, b := genEntry().Draw(t, "a"), genEntry().Draw(t, "b")
		if n := len(key(strings.Repeat("l", todo.MaxListName), &a)); n > MaxKey {
			t.Fatalf("the key of %+v %+v by %s has %d bytes", a, a.More, o, n)
		}
		if bytes.Equal(key("bob", &a), key("bo", &a)) {
			t.Fatalf("two lists have the same key by %s", o)
		}
		if got, want := bytes.Compare(key("bob", &a), key("bob", &b)), compare(sorter, &a, &b); got != want {
			t.Fatalf("by %s %+v %+v and %+v %+v compare as %d, want %d", o, a, a.More, b, b.More, got, want)
		}
	})
}

func TestInvalidSortOrders(t *testing.T) {
	for text, says := range map[string]string{
		"": "comma-separated", "colour": "comma-separated", "due,": "comma-separated", "-": "comma-separated",
		"--due": "comma-separated", "Due": "comma-separated", "due, id": "comma-separated",
		"due,-due":                     "must name due once",
		"id,due,date,title,created":    "at most 4",
		strings.Repeat("id,", 100_000): "at most 4",
		"due\x00":                      "comma-separated",
	} {
		if _, err := ParseOrder(text); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("ParseOrder(%.40q) gave %v, want an error with %q", text, err, says)
		}
	}
}

// Days begin at the first moment that has their date, even if the zone skipped midnight or the date.
func TestStartOfDay(t *testing.T) {
	for _, try := range []struct{ date, zone, want string }{
		{"2026-11-28", "UTC", "2026-11-28T00:00:00Z"},
		{"2026-11-28", "Europe/Berlin", "2026-11-27T23:00:00Z"},
		{"2018-11-04", "America/Sao_Paulo", "2018-11-04T03:00:00Z"}, // 00:00 became 01:00
		{"2011-12-30", "Pacific/Apia", "2011-12-30T10:00:00Z"},      // skipped: the 31st begins
		{"2011-12-31", "Pacific/Apia", "2011-12-30T10:00:00Z"},
		{"2026-11-28", "Pacific/Kiritimati", "2026-11-27T10:00:00Z"},
		{"0001-01-01", "UTC", "0001-01-01T00:00:00Z"},
	} {
		if got := startOfDay(try.date, zone(t, try.zone)); got != unixMilli(t, try.want) {
			t.Errorf("%s in %s begins at %s, want %s", try.date, try.zone, time.UnixMilli(got).UTC(), try.want)
		}
	}
}

// FuzzParse checks that an error is one line and points into the text. An accepted filter must round-trip through its
// canonical form and be able to evaluate any entry.
func FuzzParse(f *testing.F) {
	for _, s := range someTerms {
		f.Add(s)
	}
	for _, s := range []string{
		"due<today+7 & #home & !done | p1", "((a)", `"\`, "!!(!a)", "due<today 7w", "p<=3|p0", "title!=\u0301e", "#a:b",
		"\xff", "\u202ea:b", "a&&b||c",
	} {
		f.Add(s)
	}
	list, c := sampleList(f)
	unprintable := func(r rune) bool { return unicode.IsControl(r) || r == '\u202e' } // the right-to-left override
	f.Fuzz(func(t *testing.T, text string) {
		// The text is the value of a query parameter.
		for _, name := range []string{"q", "tag", "due", "priority", "parent", "has"} {
			if e, err := Param(name, text); err == nil {
				e.Bind(c).Match(&list[3]) // must not panic
			} else if strings.ContainsAny(err.Error(), "\n\x00\x1b") {
				t.Fatalf("the error for %s=%q is %q, want one without control characters", name, text, err)
			}
		}

		// The text is a whole filter.
		e, err := Parse(text)
		if err != nil {
			wrong, ok := errors.AsType[*Error](err)
			pointsIntoText := ok && wrong.Column >= 1 && wrong.Column <= utf8.RuneCountInString(text)+1
			if !pointsIntoText || !utf8.ValidString(err.Error()) || strings.ContainsFunc(wrong.Reason, unprintable) {
				t.Fatalf("Parse(%q) gave %+v, want a column within the text and a printable reason", text, err)
			}
			return
		}
		again, err := Parse(e.String())
		if err != nil || !reflect.DeepEqual(again, e) {
			t.Fatalf("%q is spelled %q, which is %q, %v", text, e, again, err)
		}
		m := e.Bind(c)
		m.Dates() // must not panic
		for i := range list {
			if m.Match(&list[i]) != again.Bind(c).Match(&list[i]) {
				t.Fatalf("%q and %q differ about %+v", text, e, list[i])
			}
		}
	})
}

// BenchmarkMatch evaluates a filter on 100,000 entries.
func BenchmarkMatch(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 2))
	list := make([]todo.Entry, 100_000)
	for i := range list {
		list[i] = todo.Entry{
			ID:    uint64(i + 1),
			Title: fmt.Sprintf("Dentist %d, and then the shopping", i),
			Date:  fmt.Sprintf("2026-%02d-%02d", 1+rng.IntN(12), 1+rng.IntN(28)),
			Done:  rng.IntN(2) == 0,
		}
		if rng.IntN(4) == 0 {
			list[i].More = &todo.More{Tags: []string{"home", "work"}, Priority: uint8(rng.IntN(10)), Time: "10:00",
				TZ: "Asia/Tokyo"}
		}
	}
	for _, text := range []string{"!done", "overdue", "due<today+7 & #home & !done | p1", "shoppings", "Zahnärztin"} {
		b.Run(strings.ReplaceAll(text, " ", ""), func(b *testing.B) {
			e, err := Parse(text)
			if err != nil {
				b.Fatal(err)
			}
			_, c := sampleList(b)
			m := e.Bind(c)
			b.ReportAllocs()
			for b.Loop() {
				for i := range list {
					m.Match(&list[i])
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(list)), "ns/entry")
		})
	}
}
