package chart

import (
	"bytes"
	"encoding/xml"
	"io"
	"strings"
	"testing"
	"time"
)

// The page is well-formed and self-contained. Both charts show an outage and every mark.
func TestPage(t *testing.T) {
	tape := Recorder{Step: time.Second}
	for i := range 1000 {
		if at := time.Duration(i) * 10 * time.Millisecond; at < 4*time.Second || at > 6*time.Second {
			tape.Note(at, time.Duration(i)*time.Microsecond, i%10 > 0)
		}
	}
	points := tape.Points()
	if len(points) != 10 || points[0].Good != 90 || points[0].Failed != 10 || points[5].Good != 0 || points[9].P99 < points[9].P50 {
		t.Fatalf("the tape has the points %+v, want 10: the first with 90 good and 10 failed requests, the sixth with no good one",
			points)
	}
	var page bytes.Buffer
	if err := (Page{Title: "a <b>", Seconds: 10, Points: points, Marks: []Mark{{4, 2, "kill n1"}}, Tables: []Table{{"t", [][]string{{"x", "y&z"}}}}}).Write(&page); err != nil {
		t.Fatal(err)
	}
	charts, dec := 0, xml.NewDecoder(bytes.NewReader(page.Bytes()))
	for {
		tok, err := dec.Token()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatalf("the page cannot be parsed: %v\n%s", err, &page)
		}
		el, _ := tok.(xml.StartElement)
		if el.Name.Local == "svg" {
			charts++
		}
		for _, a := range el.Attr {
			if a.Name.Local == "src" || a.Name.Local == "href" || strings.Contains(a.Value, "NaN") || strings.Contains(a.Value, "Inf") || strings.Contains(a.Value, "Zgotmpl") {
				t.Errorf("the page has <%s %s=%q>, want no link and no broken number", el.Name.Local, a.Name.Local, a.Value)
			}
		}
	}
	if charts != 2 || strings.Count(page.String(), ">kill n1<") != 2 || strings.Contains(page.String(), "<script") {
		t.Errorf("%d charts:\n%s", charts, &page)
	}
}
