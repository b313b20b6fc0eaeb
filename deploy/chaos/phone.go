package main

import (
	"context"
	"encoding/xml"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"
)

// phone is a CalDAV client with a dedicated list. It syncs a copy using sync tokens and picks a random node for each request.
type phone struct {
	l      *load
	random *rand.Rand
	list   string
	token  string
	copy   map[string]string   // the ETag of each file, as of token
	may    map[string][]string // each file's possible titles: the last acknowledged, then those with unknown outcomes
	made   bool
	synced int
}

// gone is the title of a file that does not exist.
const gone = ""

// phoneFiles is how many files a phone writes, and phonePause how long it waits between two requests.
const (
	phoneFiles = 12
	phonePause = 50 * time.Millisecond
)

// phone starts a phone that writes until the load ends.
func (l *load) phone() *phone {
	p := &phone{
		l:      l,
		random: rand.New(rand.NewPCG(l.r.opt.seed, 1<<35+uint64(l.part))),
		list:   fmt.Sprintf("/dav/me/phone.%d/", l.part),
		copy:   map[string]string{},
		may:    map[string][]string{},
	}
	l.done.Go(func() {
		for n := 0; l.ctx.Err() == nil; n++ {
			switch {
			case !p.made:
				a, err := p.do("MKCALENDAR", p.list, "")
				p.made = err == nil && (a.status == http.StatusCreated || a.status == http.StatusMethodNotAllowed)
			case n%4 == 0:
				p.sync()
			default:
				p.write(fmt.Sprintf("phone.%d.%d", l.part, n))
			}
			l.r.sleep(phonePause)
		}
	})
	return p
}

func (p *phone) do(method, path, body string, header ...string) (response, error) {
	ctx, cancel := context.WithTimeout(context.Background(), tryTimeout)
	defer cancel()
	members := p.l.r.members()
	return p.l.web.do(ctx, members[p.random.IntN(len(members))].HTTP, method, path, body, header...)
}

// write stores or deletes a file.
func (p *phone) write(title string) {
	file := fmt.Sprintf("%d.ics", p.random.IntN(phoneFiles))
	var a response
	var err error
	if p.random.IntN(5) == 0 {
		title = gone
		a, err = p.do("DELETE", p.list+file, "")
	} else {
		a, err = p.do("PUT", p.list+file, "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//chaos//phone//EN\r\nBEGIN:VTODO\r\nUID:"+file+
			"\r\nDTSTAMP:20261224T100000Z\r\nSUMMARY:"+title+
			"\r\nEND:VTODO\r\nEND:VCALENDAR\r\n", "Content-Type", "text/calendar")
	}

	known := p.may[file]
	if known == nil {
		known = []string{gone}
	}

	switch {
	case err != nil && isDialError(err),
		err == nil && a.status == http.StatusServiceUnavailable,
		err == nil && a.status == http.StatusTooManyRequests:
		return // it was not applied
	case err == nil && a.status == http.StatusNotFound && title == gone:
		if !slices.Contains(known, gone) {
			p.l.r.violation("%s%s is not there, though it was acknowledged as %q", p.list, file, known)
		}
	case err == nil && a.status < 300:
		p.may[file] = append([]string{title}, known[1:]...) // a write with an unknown outcome may still be applied
	case err == nil && a.status < 500:
		p.l.r.violation("%s%s was refused with %d: %s", p.list, file, a.status, a.body)
	default:
		p.may[file] = append(known, title)
	}
}

// sync brings the copy up to date. It returns false if no answer came.
func (p *phone) sync() bool {
	token := p.token
	a, err := p.do("REPORT", p.list,
		`<sync-collection xmlns="DAV:"><sync-token>`+token+
			`</sync-token><sync-level>1</sync-level><prop><getetag/></prop></sync-collection>`)
	if err != nil || a.status >= 500 {
		return false
	}
	if a.status == http.StatusForbidden && token != "" && strings.Contains(string(a.body), "valid-sync-token") {
		p.token, p.copy = "", map[string]string{}
		return false
	}

	var all struct {
		Token     string `xml:"sync-token"`
		Responses []struct {
			Href   string `xml:"href"`
			Status string `xml:"status"`
			Tag    string `xml:"propstat>prop>getetag"`
		} `xml:"response"`
	}
	if err := xml.Unmarshal(a.body, &all); a.status != http.StatusMultiStatus || err != nil || all.Token == "" {
		p.l.r.violation("%s with the token %q was answered %d: %s", p.list, token, a.status, a.body)
		return false
	}

	for _, r := range all.Responses {
		file := path.Base(r.Href)
		if !strings.Contains(r.Status, "404") {
			p.copy[file] = r.Tag
			continue
		}
		delete(p.copy, file)
		if may := p.may[file]; may != nil && !slices.Contains(may, gone) {
			p.l.r.violation("%s%s is reported as deleted, though it was acknowledged as %q", p.list, file, may)
		}
	}

	p.token = all.Token
	p.synced++
	return true
}

// check compares the copy with a full sync, and each file with the acknowledged writes.
func (p *phone) check() {
	r := p.l.r
	if !p.made {
		return
	}

	r.await("the phone to synchronise", func() error { return untilTrue(p.sync()) })
	kept := p.copy
	p.token, p.copy = "", map[string]string{}
	r.await("the phone to read its list", func() error { return untilTrue(p.sync()) })
	if !maps.Equal(kept, p.copy) {
		r.violation("the phone has %v by its tokens, and the list %v", kept, p.copy)
	}

	for file, may := range p.may {
		title := gone
		if p.copy[file] != "" {
			r.await("a to-do of the phone", func() error {
				a, err := p.do("GET", p.list+file, "")
				if err == nil && a.status != http.StatusOK {
					err = fmt.Errorf("status %d", a.status)
				}
				_, title, _ = strings.Cut(string(a.body), "SUMMARY:")
				title, _, _ = strings.Cut(title, "\r\n")
				return err
			})
		}

		if !slices.Contains(may, title) {
			r.violation("%s%s is %q, though %q was acknowledged", p.list, file, title, may)
		}
	}

	r.logf("a phone synchronised %d times and has all %d to-dos of its list", p.synced, len(p.copy))
}

func untilTrue(done bool) error {
	if !done {
		return fmt.Errorf("no answer")
	}
	return nil
}
