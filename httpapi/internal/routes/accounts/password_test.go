package accounts

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/signin"
)

const passwordPath = "/v1/session/password"

// grantsOfCarolina has what Carolina has made: for each name, its ID and a request that uses it.
type grantsOfCarolina struct {
	h    *apitest.Household
	ids  map[string]string
	uses map[string]func() *apitest.Answer
}

// withCarolina adds a person with a real password, a list, and two each of tokens, feeds and links.
func withCarolina(h *apitest.Household) *grantsOfCarolina {
	hash, err := signin.NewPasswords().Hash(h.T.Context(), testPassword)
	if err != nil {
		h.T.Fatal(err)
	}
	person := fsm.Person{ID: fsm.NewID(), Name: "carolina", Password: hash}
	h.Apply(fsm.SetPerson{Person: person}.Command(fsm.Root))
	h.Secrets["carolina"] = "carolina"
	h.Apply(fsm.SignIn{Credential: fsm.Credential{Hash: fsm.HashSecret("carolina"), Person: person.ID}, Password: hash}.Command(""))
	h.Must("carolina", "POST", "/v1/lists/wishes/entries", `{"title":"Book"}`)

	g := &grantsOfCarolina{h, map[string]string{}, map[string]func() *apitest.Answer{}}
	for _, name := range []string{"phone", "stolen token"} {
		var token api.Token
		h.Must("carolina", "POST", "/v1/tokens", `{"days":90,"name":"`+name+`"}`).Decode(&token)
		h.Secrets[name] = token.Token
		g.ids[name] = token.ID
		g.uses[name] = func() *apitest.Answer { return h.As(name, "GET", "/v1/lists", "") }
	}
	const feeds, links = "/v1/feeds", "/v1/lists/wishes/links"
	for name, target := range map[string]string{"calendar": feeds, "stolen feed": feeds, "grandma": links, "stolen link": links} {
		path, id := h.Link("carolina", target, `{"name":"`+name+`"}`)
		g.ids[name] = id
		g.uses[name] = func() *apitest.Answer { return h.As("", "GET", path, "") }
	}
	return g
}

// change asks for a new password that keeps the grants with the given names.
func (g *grantsOfCarolina) change(password string, keep ...string) *apitest.Answer {
	body := map[string]any{"old": testPassword, "new": password}
	var ids []string
	for _, name := range keep {
		ids = append(ids, g.ids[name])
		body["keep"] = ids
	}
	text, _ := json.Marshal(body) // strings always encode
	return g.h.As("carolina", "PUT", passwordPath, string(text))
}

// wantWorking checks which grants work. want has their names in sorted order.
func (g *grantsOfCarolina) wantWorking(want string) {
	g.h.T.Helper()
	var working []string
	for name, use := range g.uses {
		if use().Status == http.StatusOK {
			working = append(working, name)
		}
	}
	slices.Sort(working)
	if got := strings.Join(working, ", "); got != want {
		g.h.T.Errorf("these work: %q, want %q", got, want)
	}
}

// wantNamed checks the grants in an answer. want has a sorted item "KIND NAME LIST DAY" for each, where DAY is its last use.
func wantNamed(t *testing.T, a *apitest.Answer, want ...string) {
	t.Helper()
	var answer struct {
		Grants []struct{ Kind, Name, List, Used string }
	}
	a.Want(http.StatusOK, "").Decode(&answer)
	var got []string
	for _, g := range answer.Grants {
		day, _, _ := strings.Cut(g.Used, "T")
		got = append(got, strings.Join(strings.Fields(fmt.Sprintln(g.Kind, g.Name, g.List, day)), " "))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("the answer names %q, want %q", got, want)
	}
}

const allGrants = "calendar, grandma, phone, stolen feed, stolen link, stolen token"

func TestNewPasswordEndsAllGrants(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		g := withCarolina(h)
		h.Token("of bob", "bob")
		g.change("four other words here")
		g.wantWorking("")
		h.Must("carolina", "GET", "/v1/lists", "")
		h.Must("of bob", "GET", "/v1/lists", "")
	})
}

func TestNewPasswordKeepsTheChosenGrants(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		g := withCarolina(h)
		h.Pass(48 * time.Hour) // virtual time begins on 1 January 2000
		for _, name := range []string{"phone", "calendar", "grandma"} {
			g.uses[name]().Want(http.StatusOK, "")
			h.Pass(time.Second) // the use is recorded in the background
		}
		wantNamed(t, h.As("carolina", "GET", passwordPath, ""),
			"feed calendar 2000-01-03", "feed stolen feed", "link grandma wishes 2000-01-03", "link stolen link wishes",
			"token phone 2000-01-03", "token stolen token")
		wantNamed(t, h.As("bob", "GET", passwordPath, ""))
		h.As("phone", "GET", passwordPath, "").Problem(api.CodeForbidden, "")

		wantNamed(t, g.change("four other words here", "phone", "calendar", "grandma"),
			"feed stolen feed", "link stolen link wishes", "token stolen token")
		g.wantWorking("calendar, grandma, phone")

		h.Must("ada", "POST", "/v1/people/carolina/reset", "")
		g.wantWorking("")
	})
}

func TestFirstUseOfATokenIsRecordedOnce(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		g := withCarolina(h)
		usePhone := func() (recorded time.Time) {
			h.Pass(time.Minute)
			g.uses["phone"]().Want(http.StatusOK, "")
			h.Pass(time.Second) // the use is recorded in the background

			var all api.Grants
			h.Must("carolina", "GET", passwordPath, "").Decode(&all)
			return all.Grants[slices.IndexFunc(all.Grants, func(g api.Grant) bool { return g.Name == "phone" })].Used
		}

		first := usePhone()
		wantNamed(t, h.As("carolina", "GET", passwordPath, ""),
			"feed calendar", "feed stolen feed", "link grandma wishes", "link stolen link wishes",
			"token phone 2000-01-01", "token stolen token")
		if second := usePhone(); !second.Equal(first) {
			t.Errorf("a second use on the same day moved the last use from %v to %v, want no write", first, second)
		}
	})
}

func TestRefusedPasswordEndsNothing(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		g := withCarolina(h)
		h.SetName("carolina", "Carolina Müller").Want(http.StatusNoContent, "")
		g.change("CAROLINA").Problem(api.CodeInvalid, "not_applied", "your name")
		g.change("carolina müller").Problem(api.CodeInvalid, "not_applied", "your name")
		g.change(testPassword).Problem(api.CodeInvalid, "not_applied", "differ from the old")
		g.ids["mistyped"] = "0123456789abcdef"
		g.change("four other words here", "mistyped").Problem(api.CodeInvalid, "not_applied", "keep")
		g.wantWorking(allGrants)

		g.change("carolina has four words").Want(http.StatusOK, "")
	})
}

func TestNewPasswordAtVersion10EndsNoGrant(t *testing.T) {
	apitest.InOldHousehold(t, 10, func(h *apitest.Household) {
		g := withCarolina(h)
		wantNamed(t, h.As("carolina", "GET", passwordPath, ""))
		wantNamed(t, g.change("four other words here"))
		g.wantWorking(allGrants)
	})
}
