package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Person is somebody with an account.
type Person struct {
	Name  string    `json:"name"`
	Role  string    `json:"role"` // member, admin, program or dismissed
	Since time.Time `json:"since"`
	// UsedBytes counts towards the storage quota. Only People has it, for admins and for the person.
	UsedBytes int64 `json:"used_bytes,omitempty"`

	DisplayName string `json:"display_name,omitempty"`
	Invited     bool   `json:"invited,omitempty"` // they have never signed in
	// Newcomer is true while the person's first push target would set their DefaultRemind. Only People has it, for the person.
	Newcomer bool `json:"newcomer,omitempty"`
	// UnconfirmedTargets counts the person's targets that wait for KeepTarget. Only People has it, for the person.
	UnconfirmedTargets int `json:"unconfirmed_targets,omitempty"`
}

// People lists everybody with an account, by name.
type People struct {
	People []Person `json:"people"`
}

// NewPerson is the body of POST /v1/people.
type NewPerson struct {
	Name  string `json:"name"`
	Admin bool   `json:"admin,omitempty"`

	DisplayName string `json:"display_name,omitempty"`
}

// PersonPatch changes the fields that are not nil.
type PersonPatch struct {
	Name *string `json:"name,omitempty"`
	Role *string `json:"role,omitempty"` // member or admin

	DisplayName *string `json:"display_name,omitempty"` // "" removes it
}

// Link is a one-time link with which a person chooses a password and signs in. It is shown once.
type Link struct {
	Person string    `json:"person"`
	Link   string    `json:"link"`
	Ends   time.Time `json:"ends"`

	UnconfirmedTargets int `json:"unconfirmed_targets,omitempty"` // of the person, after a reset
}

// SignIn is the body of POST /v1/session.
type SignIn struct {
	Name     string `json:"name"`
	Password string `json:"password"`
	Device   string `json:"device,omitempty"` // session label; defaults to the browser's name
}

// Welcome is the body of POST /v1/welcome. Without a password, the response only identifies the owner of the link.
type Welcome struct {
	Code     string `json:"code"`
	Password string `json:"password,omitempty"`
	Device   string `json:"device,omitempty"`

	DisplayName string `json:"display_name,omitempty"` // only with Password, and if the link has an Invitation
}

// Session identifies the signed-in person. Person is nil in a cluster without accounts.
type Session struct {
	Person *Person `json:"person,omitempty"`
	// Invitation is only in the answer to a Welcome without a password, and only if the person has never signed in.
	Invitation *Invitation `json:"invitation,omitempty"`
}

// PageToken lets the web page fail over to another node.
type PageToken struct {
	Token string    `json:"token"`
	Ends  time.Time `json:"ends"`
}

// Credential is a session or a token.
type Credential struct {
	ID       string     `json:"id"`
	Name     string     `json:"name"`
	Token    bool       `json:"token"`
	ReadOnly bool       `json:"read_only,omitempty"`
	Lists    []string   `json:"lists,omitzero"` // the only lists that it may use; nil means all lists, and empty means none
	Since    time.Time  `json:"since"`
	Used     time.Time  `json:"used"` // accurate to a day; equal to Since if no use is recorded
	Ends     *time.Time `json:"ends,omitempty"`
	Current  bool       `json:"current,omitempty"` // this request uses it
	Purpose  string     `json:"purpose,omitempty"` // "" for lists
}

// The purposes of an admin's tokens that use no list.
const (
	PurposeBackup  = "backup"  // it only downloads backups
	PurposeMetrics = "metrics" // it only reads the status of the cluster and the metrics
)

// Credentials lists the sessions and tokens of a person.
type Credentials struct {
	Tokens []Credential `json:"tokens"`
}

// NewCredential is the body of POST /v1/tokens.
type NewCredential struct {
	Name     string   `json:"name"` // of the program or device
	ReadOnly bool     `json:"read_only,omitempty"`
	Lists    []string `json:"lists,omitzero"`    // the only lists that it may use; nil for all, and empty is refused
	Days     int      `json:"days,omitempty"`    // lifetime; with 0 it expires after 180 days without use
	Purpose  string   `json:"purpose,omitempty"` // PurposeBackup, PurposeMetrics, or "" for lists
}

// Token is a new token. It is shown once.
type Token struct {
	Token string `json:"token"`
	ID    string `json:"id,omitempty"` // as in Credential; it revokes the token
}

// Share grants a person access to somebody else's list. May is read or write.
type Share struct {
	Person string `json:"person"`
	May    string `json:"may"`

	Program bool `json:"program,omitempty"` // the account is a program's, which cannot be assigned to-dos
}

// Shares lists with whom a list is shared.
type Shares struct {
	Shares []Share `json:"shares"`
}

// May is the body of PUT /v1/lists/{list}/shares/{who}.
type May struct {
	May string `json:"may"` // read or write
}

// AuditRecord records a change to people, rights or members.
type AuditRecord struct {
	ID     uint64    `json:"id"`
	Time   time.Time `json:"time"`
	Who    string    `json:"who"` // root is a machine's administrator; empty for a node
	Action string    `json:"action"`
	Person string    `json:"person,omitempty"`
	Of     string    `json:"of,omitempty"`
}

// Audit is a page of audit records, newest first.
type Audit struct {
	Records []AuditRecord `json:"records"`
	Next    string        `json:"next,omitempty"`
}

// People returns everybody with an account.
func (c *Client) People(ctx context.Context) (People, error) {
	return get[People](ctx, c, "/v1/people")
}

// AddPerson creates an account. The first account turns on authentication and takes over all existing lists.
func (c *Client) AddPerson(ctx context.Context, p NewPerson) (out Link, err error) {
	err = c.post(ctx, "/v1/people", p, &out)
	return out, err
}

// ResetPerson revokes the password, sessions and tokens of a person, and creates a new one-time link.
func (c *Client) ResetPerson(ctx context.Context, name string) (out Link, err error) {
	err = c.post(ctx, "/v1/people/"+url.PathEscape(name)+"/reset", nil, &out)
	return out, err
}

// DismissPerson closes an account. The name stays reserved, and admins own the lists.
func (c *Client) DismissPerson(ctx context.Context, name string) error {
	return c.delete(ctx, "/v1/people/"+url.PathEscape(name))
}

// Audit returns a page of audit records.
func (c *Client) Audit(ctx context.Context, cursor string) (out Audit, err error) {
	_, err = c.do(ctx, call{method: http.MethodGet, path: "/v1/audit", query: url.Values{"cursor": {cursor}}, idempotent: true}, &out)
	return out, err
}

// Session returns who is signed in.
func (c *Client) Session(ctx context.Context) (Session, error) {
	return get[Session](ctx, c, "/v1/session")
}

// SignIn signs in with a password. It also returns the secret of the session, for Options.Token.
func (c *Client) SignIn(ctx context.Context, in SignIn) (Session, string, error) {
	return c.signIn(ctx, "/v1/session", in)
}

// Welcome redeems a one-time link. Without a password it returns only the owner of the link, and no secret.
func (c *Client) Welcome(ctx context.Context, in Welcome) (Session, string, error) {
	return c.signIn(ctx, "/v1/welcome", in)
}

func (c *Client) signIn(ctx context.Context, path string, in any) (who Session, secret string, err error) {
	meta, err := c.do(ctx, call{method: http.MethodPost, path: path, jsonBody: in}, &who)
	if err == nil && who.Person == nil {
		err = errors.New("the node did not say who is signed in")
	}
	return who, meta.session, err
}

// sessionCookie returns the session in the cookies of an answer.
func sessionCookie(cookies []*http.Cookie) string {
	for _, cookie := range cookies {
		if !strings.HasSuffix(cookie.Name, "-browser") && cookie.Value != "" {
			return cookie.Value
		}
	}
	return ""
}

// SignOut ends the session or token that the client uses.
func (c *Client) SignOut(ctx context.Context) error { return c.delete(ctx, "/v1/session") }

// Tokens returns the sessions and tokens of the person who is signed in.
func (c *Client) Tokens(ctx context.Context) (Credentials, error) {
	return get[Credentials](ctx, c, "/v1/tokens")
}

// NewToken makes a token for a program.
func (c *Client) NewToken(ctx context.Context, t NewCredential) (out Token, err error) {
	err = c.post(ctx, "/v1/tokens", t, &out)
	return out, err
}

// EndToken ends a session or token by its ID. An admin may also end a token of a program's account.
func (c *Client) EndToken(ctx context.Context, id string) error {
	return c.delete(ctx, "/v1/tokens/"+url.PathEscape(id))
}

// Shares returns with whom a list is shared.
func (c *Client) Shares(ctx context.Context, list string) (Shares, error) {
	return get[Shares](ctx, c, listPath(list)+"/shares")
}

// Share lets a person read or write a list. It creates the list if it does not exist.
func (c *Client) Share(ctx context.Context, list, person, may string) error {
	_, err := c.do(ctx, call{
		method:     http.MethodPut,
		path:       listPath(list) + "/shares/" + url.PathEscape(person),
		jsonBody:   May{may},
		idempotent: true,
	}, new(rawAnswer))
	return err
}

// Unshare revokes a person's access to a list.
func (c *Client) Unshare(ctx context.Context, list, person string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: listPath(list) + "/shares/" + url.PathEscape(person)}, new(rawAnswer))
	return err
}

func (c *Client) delete(ctx context.Context, path string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: path}, nil)
	return err
}
