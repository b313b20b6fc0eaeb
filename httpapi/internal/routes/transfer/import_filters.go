package transfer

import (
	"fmt"
	"slices"
	"strings"

	"todod/httpapi/api"
	"todod/httpapi/internal/importer"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/routes/accounts"
	"todod/httpapi/internal/web"
)

// importFilters saves the filters of a ZIP export whose names the caller does not have. It returns a remark for the report, or "".
func importFilters(req *web.Request, cfg *importer.Config, report *api.ImportReport) (remark string) {
	job := cfg.Options.Job
	if len(job.Filters) == 0 {
		return ""
	}
	if !job.Split {
		return "the saved filters were left out: only an import of all lists takes them"
	}
	view, err := req.Latest()
	if err != nil {
		return filtersLeftOut(err)
	}
	saved := accounts.WirePreferences(view.View).Filters

	all := saved
	var names []string
	for _, f := range job.Filters {
		if !slices.ContainsFunc(saved, func(own api.NamedFilter) bool { return own.Name == f.Name }) {
			all = append(all, f)
			names = append(names, f.Name)
		}
	}
	change, err := accounts.FiltersPreference(all)
	command := view.IfUnchanged(change)
	view.Close()

	if names == nil {
		return ""
	}
	// Somebody may have deleted them since the file was exported or imported.
	if isKnownFile := report.Added == 0 && report.Left+report.Changed > 0; isKnownFile && !cfg.Overwrite {
		return fmt.Sprintf("these saved filters stay deleted: %.200q", strings.Join(names, ", "))
	}

	if err == nil && !cfg.DryRun {
		_, err = req.ChangeAccounts(command, req.Principal)
	}
	if err != nil {
		return filtersLeftOut(err)
	}
	return fmt.Sprintf("new saved filters: %.200q", strings.Join(names, ", "))
}

func filtersLeftOut(err error) string {
	return "the saved filters were left out: " + problem.From(err).Detail
}
