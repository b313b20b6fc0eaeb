package httpapi

import (
	"net/http"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
)

var membersDeprecated = time.Date(2026, 12, 25, 0, 0, 0, 0, time.UTC)

var deprecatedRoutes = []route{
	{http.MethodPost, "/v1/cluster/members", postMember, nil, about{
		id: "addMember", who: anyone, does: "Add a node that has no key to the cluster",
		more:   "This is always refused, because the members could not recognise such a node. Use `todod join`.",
		ends:   &deprecation{since: membersDeprecated, until: membersDeprecated.Add(noticePeriod), instead: "joinGroup"},
		status: http.StatusGone, fails: []api.Code{api.CodeGone},
	}},
}

// postMember answers a node of format 0 that asks to join.
func postMember(*request) error {
	return problem.New(api.CodeGone, "a node without a key cannot join: install this version of todod on it, then run 'todod join' there")
}
