package show

import (
	"fmt"
	"strings"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// Thread returns the lines of a to-do's comments. Their texts are indented, so that none can pass for the heading of another.
func Thread(all []api.Comment, opt Options) (lines []string) {
	for _, c := range all {
		for _, line := range commentHeading(c, opt) {
			lines = append(lines, opt.paint(faint, cli.Cut(line, opt.Width)))
		}
		text := strings.NewReplacer("\r\n", "\n", "\t", " ").Replace(strings.TrimSpace(CommentText(c)))
		for line := range strings.SplitSeq(text, "\n") {
			for part := range strings.SplitSeq(cli.Reflow(cli.Safe(line), wrapWidth(opt)-3), "\n") {
				lines = append(lines, strings.TrimRight("   "+part, " "))
			}
		}
	}
	return lines
}

// commentHeading returns the number, the time and the writer of a comment. The author in a file can be any text, so the importer
// gets a second line if both do not fit.
func commentHeading(c api.Comment, opt Options) []string {
	head := fmt.Sprintf("%d  %s  ", c.ID, c.Time.In(opt.Now.Location()).Format("2 Jan 2006 15:04"))
	if c.Author == "" {
		return []string{strings.TrimSpace(head + cli.Safe(c.By))}
	}
	head += cli.Cut(cli.Safe(strings.Join(strings.Fields(c.Author), " ")), maxAuthorWidth) + ","
	importer := strings.TrimSuffix("imported by "+cli.Safe(c.By), " by ")
	if opt.Width > 0 && cli.Width(head)+1+cli.Width(importer) > opt.Width {
		return []string{head, importer}
	}
	return []string{head + " " + importer}
}

// maxAuthorWidth limits the author of an imported comment, in columns.
const maxAuthorWidth = 40

// CommentText returns the text of a comment, or describes its file. It is not escaped.
func CommentText(c api.Comment) string {
	if f := c.Attachment; f != nil {
		return fmt.Sprintf("file: %s (%d KiB)", f.Name, (f.Size+1023)>>10)
	}
	return c.Text
}
