package httpapi

import (
	"context"
	"net/http"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
	"todod/server"
)

var problemRoutes = []route{
	{http.MethodDelete, "/v1/cluster/problems/{id}", accept(dismissProblem), nil, about{
		id: "dismissProblem", who: admin, does: "Dismiss a problem that needs no repair",
		more: "With `backups_gone`, the node that answers forgets the backups that are gone. " +
			"409 means that only other nodes report them. " +
			"With `off_site_overdue`, the cluster expects no off-site copies until the next one succeeds. That needs cluster version 4.",
		how: forwarded, fails: []api.Code{api.CodeNotFound, api.CodeConflict, api.CodeVersion},
		words: openapi.Words{"id": {Description: "The kind of problem.", MinLength: 1, MaxLength: 64, Examples: []any{"off_site_overdue"}}},
	}},
}

var healthWords = openapi.Words{
	"Cluster.problems": {Description: "Reasons why the cluster is not healthy, beside those in the other fields. " +
		"Left out if there are none."},
	"ClusterProblem.kind": {Description: "The kind of problem, such as `node_not_ready`. " +
		"Its alert has the same kind. " +
		"Later releases add kinds."},
	"ClusterProblem.node":   {Description: "The id of the node that has the problem. Left out for the whole cluster."},
	"ClusterProblem.text":   {Description: "A short clause in English."},
	"ClusterProblem.detail": {Description: "Sentences in English, with what to do."},
	"unfit":                 {Description: "The node cannot help a majority to accept writes."},
	"stops_writes":          {Description: "Writes are refused because of this problem."},
	"Cluster.alerts":        {Description: "Whether admins would get an alert. Left out by older nodes."},
	"heartbeat":             {Description: "The leader's calls to an outside monitor. Left out by older nodes."},
	"Heartbeat.on":          {Description: "Whether `heartbeat_url` is set."},
	"Heartbeat.last":        {Description: "The present leader's last good beat, in UTC."},
	"Heartbeat.error":       {Description: "Why its last beat failed."},
	"AlertTargets.targets":  {Description: "How many targets get alerts."},
	"AlertTargets.failing":  {Description: "How many of them did not receive their last message."},
}

// diagnosingNode is an optional part of Node, which cannot get more methods without breaking its implementations.
type diagnosingNode interface {
	Diagnose() *server.Diagnosis
}

var _ diagnosingNode = (*server.Node)(nil)

// addDiagnosis adds the problems and the alert targets, which only admins may see.
func addDiagnosis(status *api.Cluster, node Node) {
	diagnoser, ok := node.(diagnosingNode)
	if !ok {
		return
	}
	if diagnosis := diagnoser.Diagnose(); diagnosis != nil {
		status.Alerts = &api.AlertTargets{Targets: diagnosis.AlertTargets, Failing: diagnosis.FailingTargets}
		status.Heartbeat = &api.Heartbeat{On: diagnosis.Heartbeat, Error: diagnosis.BeatError}
		if diagnosis.LastBeat != 0 {
			status.Heartbeat.Last = time.UnixMilli(diagnosis.LastBeat).UTC()
		}
		for _, p := range diagnosis.Problems {
			status.Problems = append(status.Problems, api.ClusterProblem(p))
		}
	}
}

// dismissingNode is another optional part of Node.
type dismissingNode interface {
	Dismiss(ctx context.Context, kind, principal string) error
}

var _ dismissingNode = (*server.Node)(nil)

func dismissProblem(req *request, _ *nothing) (nothing, error) {
	n, ok := req.s.node.(dismissingNode)
	if !ok {
		return nothing{}, problem.New(api.CodeNotFound, "this node has no problem that can be dismissed")
	}
	ctx, cancel := req.timeoutContext()
	defer cancel()
	return nothing{}, n.Dismiss(ctx, req.vars.id, req.principal)
}
