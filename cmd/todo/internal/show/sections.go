package show

import (
	"io"
	"slices"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// Section is a section with its to-dos. Each subtask follows its parent, whatever section it names itself.
type Section struct {
	Name  string // "" for the to-dos without a section
	Nodes []Node
}

// BySection groups to-dos. Those without a section come first, then the listed sections, then the others by name.
func BySection(entries []api.Entry, listed []string) []Section {
	bySection := map[string][]Node{}
	name := ""
	var unlisted []string
	for _, n := range Nest(entries) {
		if n.Depth == 0 { // subtasks stay in the section of their top-level to-do
			name = n.Section
		}
		if bySection[name] == nil && name != "" && !slices.Contains(listed, name) {
			unlisted = append(unlisted, name)
		}
		bySection[name] = append(bySection[name], n)
	}
	slices.Sort(unlisted)
	var all []Section
	for _, name := range slices.Concat([]string{""}, listed, unlisted) {
		all = append(all, Section{name, bySection[name]})
	}
	return all
}

// Sections writes to-dos in their order under the names of their sections. It leaves out empty sections. Without Options.Done, it
// only counts the done to-dos.
func Sections(w io.Writer, entries []api.Entry, listed []string, opt Options) error {
	p := printer{opt: opt}
	shown := slices.DeleteFunc(slices.Clone(entries), func(e api.Entry) bool { return e.Done && !opt.Done })
	for _, s := range BySection(shown, listed) {
		if len(s.Nodes) > 0 && s.Name != "" {
			p.gap()
			p.lines = append(p.lines, opt.paint(headingSGR, cli.Cut(cli.Safe(s.Name), opt.Width)))
		}
		for _, n := range s.Nodes {
			p.add(opt.item(n.Entry), n.Depth, false)
		}
	}
	p.countDone(len(entries) - len(shown))
	return p.flush(w)
}
