package httpapi

import (
	"archive/zip"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/httpapi/internal/apitest"
)

// Ann writes marked secrets, tidies up, shares a list with Bob and purges. Then an admin resets Bob. Before and after the reset,
// every route that reads is asked by the owner, the guest and an admin's token. No answer may have a secret beyond its readers.
//
// A new route that reads fails TestEveryReadIsSearchedForSecrets until secrets_routes_test.go lists it.
func TestNoReadShowsASecret(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		s := &secretStory{Household: h, found: map[string]bool{}}
		s.writeAndTidyUp()
		s.share()
		s.purge()
		h.Pass(61 * time.Second)

		for _, who := range []string{"ann", "bob", "bobs-phone", "adas-phone"} {
			s.askEveryRoute(who)
		}
		s.retryWrites()
		s.searchBackup()

		s.resetGuest()
		for _, who := range []string{"bob", "bobs-phone"} {
			s.askEveryRoute(who)
		}
		s.wantAllowedSecretsFound()
	})
}

// secretReaders says who may read each kind of secret. A secret is a word such as xxpurgedxx.
var secretReaders = map[string][]string{
	"open":    {"ann", "backup", "bob", "bobs-phone", "link"}, // in the shared list
	"trashed": {"ann", "backup", "bob", "bobs-phone"},         // deleted or overwritten during the share
	"tidied":  {"ann", "backup"},                              // deleted, overwritten or moved away before the share
	"private": {"ann", "backup"},
	"late":    {"ann"}, // written after the guest was reset
	"purged":  {},
}

var secretWords = regexp.MustCompile(`xx([a-z]+?)xx`)

type secretStory struct {
	*apitest.Household
	lastID  int      // of the list home
	files   []string // the CalDAV names of its to-dos
	revs    []string // of the puts of values
	retries [][3]string
	link    string          // the path of a public link
	feed    string          // the path of Bob's calendar feed
	found   map[string]bool // "READER KIND" for each secret in an answer, and the IDs of the routes that showed one
}

const annsHome = "/v1/lists/home"

// write sends a write of Ann with an idempotency key, and keeps it for retryWrites.
func (s *secretStory) write(method, target, body string) *apitest.Answer {
	s.T.Helper()
	s.retries = append(s.retries, [3]string{method, target, body})
	a := s.send(len(s.retries) - 1)
	if a.Status >= 300 {
		s.T.Fatalf("%s answered %d %s, want a success", a.What, a.Status, a.Body)
	}
	return a
}

func (s *secretStory) send(write int) *apitest.Answer {
	r := s.retries[write]
	return s.As("ann", r[0], r[1], r[2], fmt.Sprintf("Idempotency-Key: %016d", write))
}

// add writes a secret into the texts, a comment and a file of a new to-do of the list home, and returns the to-do's path.
func (s *secretStory) add(kind string) string {
	word := "xx" + kind + "xx"
	due := time.Now().UTC().Format(time.DateOnly)
	s.lastID++
	uid := fmt.Sprint("todo", s.lastID)
	s.files = append(s.files, uid+".ics")
	s.write("POST", annsHome+"/entries", fmt.Sprintf(`{"title":%q,"notes":%[1]q,"tags":[%[1]q],"date":%q,"uid":%q}`, word, due, uid))
	path := fmt.Sprint(annsHome, "/entries/", s.lastID)
	s.write("PATCH", path, `{"priority":1}`)
	s.Must("ann", "POST", path+"/attachments?name="+word, word)
	s.Must("ann", "POST", path+"/comments", apitest.CommentBody(word+" @bob"))
	return path
}

// put writes a secret as a value. It returns the value's path.
func (s *secretStory) put(key, kind string) string {
	path := annsHome + "/values/" + key
	a := s.write("PUT", path, "xx"+kind+"xx")
	s.revs = append(s.revs, a.Header.Get("Todod-Rev"))
	if a.Status == http.StatusCreated {
		s.lastID++
	}
	return path
}

func (s *secretStory) writeAndTidyUp() {
	s.write("POST", "/v1/lists/own/entries", `{"title":"xxprivatexx"}`)
	open := s.add("open")
	s.write("PATCH", open, `{"notes":"xxtidiedxx"}`)
	s.write("PATCH", open, `{"notes":""}`)
	s.write("DELETE", s.add("tidied"), "")
	s.write("POST", s.add("tidied")+"/move", `{"to":"own"}`)
	s.put("kept", "tidied")
	s.put("kept", "open")
}

func (s *secretStory) share() {
	s.Script("share home")
	s.Token("bobs-phone", "bob")
	s.Token("adas-phone", "ada")
	s.AddHook("bob")
	s.Must("bob", "PUT", s.ChangesPath("bob"), `{"lists":[]}`)
	s.link, _ = s.Link("ann", annsHome+"/links", `{"name":"Grandma"}`)
	s.feed, _ = s.Link("bob", "/v1/feeds", `{"name":"Calendar"}`)

	s.write("PATCH", s.add("open"), `{"assignee":"bob"}`)
	s.write("DELETE", s.add("trashed"), "")
	s.put("kept", "trashed")
	s.put("kept", "open")
}

// purge deletes secrets permanently in every way.
func (s *secretStory) purge() {
	assigned := s.add("purged")
	s.write("PATCH", assigned, `{"assignee":"bob"}`)
	s.write("DELETE", assigned+"?purge=true", "")
	s.write("DELETE", s.put("gone", "purged")+"?purge=true", "")

	s.write("DELETE", s.add("purged"), "")
	s.write("DELETE", fmt.Sprint(annsHome, "/trash/", s.lastID), "")

	s.write("POST", s.add("purged")+"/move", `{"to":"old"}`)
	s.write("POST", "/v1/batch", apitest.BatchOf(`{"op":"add","list":"old","title":"xxpurgedxx"}`, `{"op":"add","list":"bin","title":"xxpurgedxx"}`))
	s.Script("purge old; delete bin; purge bin")
}

func (s *secretStory) resetGuest() {
	s.Must("ada", "POST", "/v1/people/bob/reset", "")
	s.Pass(time.Second)
	s.Hooks.Take()

	s.add("late")
	s.put("kept", "late")
	s.Must("ann", "POST", annsHome+"/entries", apitest.RemindIn("xxlatexx", time.Minute))
	s.search("bob", "the reminders at Bob's webhook", fmt.Sprint(s.Pass(5*time.Minute)))
	s.search("bob", "the changes at Bob's webhook", fmt.Sprint(s.Hooks.Take()))
	s.link = "/shared/none" // the link stays, and rightly shows the late secret
}

// search fails if a text has a secret that its reader may not read. It reports whether the text has any secret.
func (s *secretStory) search(reader, what, text string) bool {
	s.T.Helper()
	words := secretWords.FindAllStringSubmatch(text, -1)
	for _, word := range words {
		s.found[reader+" "+word[1]] = true
		if !slices.Contains(secretReaders[word[1]], reader) {
			s.T.Errorf("%s shows %s to %s", what, word[0], reader)
			break
		}
	}
	return len(words) > 0
}

func (s *secretStory) askEveryRoute(who string) {
	valuesOfWords := s.valuesOfWords(who)
	for _, route := range apitest.Table() {
		if !isRead(&route) {
			continue
		}
		reader := who
		if route.ID == "getSharedPage" {
			reader = "link"
		} else if route.ID == "getFeed" {
			reader = "bob"
		}
		for _, request := range requestsOf(&route, valuesOfWords) {
			a := s.As(who, route.Method, request.target, request.body, "Depth: 1", "Content-Type: application/xml")
			if s.search(reader, a.What, fmt.Sprint(a.Header)+s.unpacked(a.Body)) {
				s.found[route.ID] = true
			}
		}
	}
}

// unpacked returns the contents of a ZIP file, such as a spreadsheet, or else the text itself.
func (s *secretStory) unpacked(text string) string {
	archive, err := zip.NewReader(strings.NewReader(text), int64(len(text)))
	if err != nil {
		return text
	}
	for _, file := range archive.File {
		in, err := file.Open()
		if err != nil {
			s.T.Fatal(err)
		}
		contents, err := io.ReadAll(in)
		if err != nil {
			s.T.Fatal(err)
		}
		text += string(contents)
	}
	return text
}

func (s *secretStory) retryWrites() {
	for i := range s.retries {
		a := s.send(i).Has("Idempotency-Replayed", "true")
		s.search("ann", "the retry of "+a.What, a.Body)
	}
}

func (s *secretStory) searchBackup() {
	s.search("backup", "the backup", s.Must("ada", "GET", "/v1/backup", "").Body)
}

// wantAllowedSecretsFound fails if the requests were too weak to find what their readers may see.
func (s *secretStory) wantAllowedSecretsFound() {
	for kind, readers := range secretReaders {
		for _, reader := range readers {
			if kind != "late" && !s.found[reader+" "+kind] {
				s.T.Errorf("no answer showed the %s secret to %s, who may read it", kind, reader)
			}
		}
	}
	for id := range readsOfToDos {
		if !s.found[id] {
			s.T.Errorf("the route %s showed no secret to anybody: mend its requests in readsOfToDos", id)
		}
	}
}
