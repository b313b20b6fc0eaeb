package httpapi

import (
	"todod/httpapi/api"
	"todod/httpapi/openapi"
	"todod/server"
)

var healthWords = openapi.Words{
	"Cluster.problems":      {Description: "Reasons why the cluster is not healthy, beside those in the other fields. Left out if there are none."},
	"ClusterProblem.kind":   {Description: "The kind of problem, such as `node_not_ready`. Its alert has the same kind. Later releases add kinds."},
	"ClusterProblem.node":   {Description: "The id of the node that has the problem. Left out for the whole cluster."},
	"ClusterProblem.text":   {Description: "A short clause in English."},
	"ClusterProblem.detail": {Description: "Sentences in English, with what to do."},
	"unfit":                 {Description: "The node cannot help a majority to accept writes."},
	"stops_writes":          {Description: "Writes are refused because of this problem."},
	"Cluster.alerts":        {Description: "Whether admins would get an alert. Left out by older nodes."},
	"AlertTargets.targets":  {Description: "How many targets get alerts."},
	"AlertTargets.failing":  {Description: "How many of them did not receive their last message."},
}

// diagnosingNode is an optional part of Node, which cannot get more methods without breaking its implementations.
type diagnosingNode interface {
	Diagnose() *server.Diagnosis
}

var _ diagnosingNode = (*server.Node)(nil)

// addDiagnosis adds the problems and the alert targets, which only admins may see.
func addDiagnosis(to *api.Cluster, node Node) {
	n, ok := node.(diagnosingNode)
	if !ok {
		return
	}
	if d := n.Diagnose(); d != nil {
		to.Alerts = &api.AlertTargets{Targets: d.AlertTargets, Failing: d.FailingTargets}
		for _, p := range d.Problems {
			to.Problems = append(to.Problems, api.ClusterProblem(p))
		}
	}
}
