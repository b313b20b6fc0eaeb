package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/provider"
	"todod/httpapi/openapi"
	"todod/server"
)

var exampleProvider = api.Provider{
	Issuer:   "https://id.example",
	ClientID: "todod",
	Label:    "Home ID",
	Redirect: "https://todo.example" + returnPath,
}

var providerRoutes = []route{
	{http.MethodGet, "/v1/cluster/oidc", accept(getProvider), nil, about{
		id:    "getProvider",
		who:   admin,
		does:  "Read the OpenID Connect provider",
		more:  "The answer never has the client secret.",
		how:   forwarded,
		gives: exampleProvider,
	}},
	{http.MethodPut, "/v1/cluster/oidc", accept(putProvider), nil, about{
		id:    "setProvider",
		who:   admin,
		does:  "Let people sign in through an OpenID Connect provider",
		more:  "The node first checks the issuer and the credentials at the provider. The cluster needs an address and version 3.",
		how:   forwarded,
		body:  api.NewProvider{Issuer: "https://id.example", ClientID: "todod", ClientSecret: "from the provider", Label: "Home ID"},
		gives: exampleProvider,
		fails: []api.Code{api.CodeConflict, api.CodeVersion},
	}},
	{http.MethodDelete, "/v1/cluster/oidc", accept(deleteProvider), nil, about{
		id:    "removeProvider",
		who:   admin,
		does:  "End sign-in through the provider",
		more:  "Sessions stay. People's links work again with the same issuer.",
		how:   forwarded,
		fails: []api.Code{api.CodeVersion},
	}},
}

var providerWords = openapi.Words{
	"issuer": {
		Description: "The provider's issuer URL, exactly as it names itself. It uses HTTPS, except on a loopback address.",
		MaxLength:   fsm.MaxIssuer,
	},
	"client_id":         {Description: "The ID of todod at the provider.", MaxLength: maxClientText},
	"client_secret":     {Description: "The secret for that ID. No answer and no backup has it.", MaxLength: maxClientText},
	"NewProvider.label": {Description: "The provider's name on the sign-in page, up to 40 characters. Default: the host of the issuer."},
	"Provider.label":    {Description: "The provider's name on the sign-in page."},
	"Provider.redirect": {Description: "The redirect URI to register at the provider. Absent while the cluster has no address."},
}

// maxClientText limits a client ID and a client secret, in bytes.
const maxClientText = 1024

var errNoAddress = problem.New(api.CodeConflict, "the cluster has no address to which a provider could return: "+
	"run 'todod setup' first, or start a single node with --advertise-http")

// providerState is what a sign-in needs from the replica. It holds no view, because the provider may take long.
type providerState struct {
	provider.Provider        // zero if there is none
	address           string // of the cluster; "" if there is none
	version           uint64
	now               time.Time
}

func providerIn(r *server.Reading) (s providerState, err error) {
	s = providerState{address: r.ClusterAddress().URL, version: r.Version(), now: r.Now()}
	if secret, ok := r.Secret(fsm.SecretProvider, 0); ok {
		err = json.Unmarshal([]byte(secret.Value), &s.Provider)
	}
	return s, err
}

// providerState reads the OpenID Connect provider and the cluster's address from a linearizable view.
func (req *request) providerState() (providerState, error) {
	view, err := req.readAsRoot()
	if err != nil {
		return providerState{}, err
	}
	state, err := providerIn(view)
	view.Close() // now, because Config.Address below opens another view
	if err != nil || state.address != "" {
		return state, err
	}
	if a := req.s.cfg.Address(); a != nil { // no address is stored, but a single node may advertise one
		state.address = a.URL
	}
	return state, nil
}

func (s *providerState) wire() api.Provider {
	out := api.Provider{Issuer: s.Issuer, ClientID: s.ClientID, Label: s.Label}
	if s.address != "" {
		out.Redirect = s.address + returnPath
	}
	return out
}

// providerContext limits the requests to the provider that one request makes.
func (req *request) providerContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(req.r.Context(), req.s.cfg.RequestTimeout)
}

func getProvider(req *request, _ *nothing) (api.Provider, error) {
	s, err := req.providerState()
	return s.wire(), err
}

// newProvider validates a provider. Its errors do not repeat the input, which may be the secret in a wrong field.
func newProvider(in *api.NewProvider) (p provider.Provider, err error) {
	if len(in.Issuer) > fsm.MaxIssuer || !provider.IsSafeURL(in.Issuer) || strings.ContainsAny(in.Issuer, "?#") {
		return p, &todo.Invalid{
			Field:  "issuer",
			Reason: "must be an https address of at most 512 characters without a query, such as https://id.example",
		}
	}
	credentials := []struct{ field, value string }{{"client_id", in.ClientID}, {"client_secret", in.ClientSecret}}
	for _, c := range credentials {
		if c.value == "" || len(c.value) > maxClientText || strings.ContainsFunc(c.value, unicode.IsControl) {
			return p, &todo.Invalid{
				Field:  c.field,
				Reason: "must be one line of 1 to 1,024 characters: copy it from the provider's settings",
			}
		}
	}
	if in.Label != "" {
		if in.Label, err = todo.DisplayName(in.Label); err != nil {
			return p, &todo.Invalid{Field: "label", Reason: "must have 1 to 40 visible characters"}
		}
	}

	issuer, _ := url.Parse(in.Issuer) // IsSafeURL has parsed it
	return provider.Provider{
		Issuer:       in.Issuer,
		ClientID:     in.ClientID,
		ClientSecret: in.ClientSecret,
		Label:        cmp.Or(in.Label, issuer.Hostname()),
		Key:          provider.NewKey(),
	}, nil
}

// putProvider stores the OpenID Connect provider, after checking the issuer and the credentials at that provider.
func putProvider(req *request, in *api.NewProvider) (out api.Provider, err error) {
	p, err := newProvider(in)
	if err != nil {
		return out, err
	}

	state, err := req.providerState()
	switch {
	case err != nil:
		return out, err
	case state.version < oidcVersion:
		return out, problem.New(api.CodeVersion,
			"OpenID Connect needs version 3 of the cluster, which is at %d: upgrade every node first", state.version)
	case state.address == "":
		return out, errNoAddress
	}

	ctx, cancel := req.providerContext()
	defer cancel()
	if err := p.Check(ctx, state.address+returnPath); err != nil {
		refusal := &problem.Error{Code: api.CodeInvalid, Field: "issuer", Detail: err.Error()}
		if errors.Is(err, provider.ErrClient) {
			refusal.Field = "client_secret"
		}
		return out, refusal
	}

	value, err := json.Marshal(p)
	if err == nil {
		_, err = req.changeAccounts(fsm.SetProvider{Issuer: p.Issuer, Value: string(value)}, req.principal)
	}
	state.Provider = p
	return state.wire(), err
}

func deleteProvider(req *request, _ *nothing) (none nothing, err error) {
	_, err = req.changeAccounts(fsm.SetProvider{}, req.principal)
	return none, err
}
