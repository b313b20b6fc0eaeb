package transfer

import (
	"fmt"
	"io"
	"time"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// showImportProgress makes an import show its progress, if stderr is a terminal.
func showImportProgress(stderr io.Writer, opt *api.ImportOptions) {
	if !cli.Terminal(stderr) {
		return
	}
	opt.Imported = func(p api.ImportProgress) {
		switch {
		case p.Handled == 0:
			cli.ShowProgress(stderr, "reading the file")
		case p.Total == 0: // the number of rows is unknown
			cli.ShowProgress(stderr, fmt.Sprintf("importing: %d to-dos", p.Handled))
		default:
			cli.ShowProgress(stderr, fmt.Sprintf("importing: %d of %d rows (%d%%)", p.Handled, p.Total, 100*p.Handled/p.Total))
		}
	}
}

// progressEvery limits how often an export redraws its progress.
const progressEvery = 100 * time.Millisecond

// exportProgress reads an export, and shows at a terminal how much has arrived.
type exportProgress struct {
	download *api.Download
	stderr   io.Writer
	received int64
	shownAt  time.Time
}

func (p *exportProgress) Read(b []byte) (int, error) {
	n, err := p.download.Read(b)
	p.received += int64(n)
	if n > 0 && time.Since(p.shownAt) >= progressEvery {
		p.shownAt = time.Now()
		text := fmt.Sprintf("exporting: %.1f MiB", float64(p.received)/(1<<20))
		if size := p.download.Size; size > 0 {
			text += fmt.Sprintf(" (%d%%)", 100*p.received/size)
		}
		cli.ShowProgress(p.stderr, text)
	}
	if err != nil {
		cli.EndProgress(p.stderr)
	}
	return n, err
}
