package httpapi

import (
	"bufio"
	"io"

	"todod/httpapi/api"
	"todod/httpapi/internal/importer"
	"todod/httpapi/internal/problem"
	"todod/server"
)

// spoolChunk is how many bytes of an archive are written to disk at a time.
const spoolChunk = 1 << 20

func errArchive(limit int64) error {
	return problem.New(api.CodeTooLarge,
		"a file may have 256 MiB, and a ZIP export with attached files %d MiB: split it, or ask an admin to raise attachments_mib",
		limit>>20)
}

// checkLength refuses a body that is known to be too long, before any of it is stored.
func (b *body) checkLength(length int64, cfg *importer.Config) error {
	switch limit := maxImport + cfg.Options.Job.FileRoom; {
	case length <= maxImport:
		return nil
	case cfg.Format != nil && cfg.Format.Name != zipFormat:
		return errImport
	case length > limit:
		return errArchive(limit)
	}
	ahead := bufio.NewReader(b.from)
	if head, _ := ahead.Peek(2); string(head) != "PK" {
		return errImport
	}
	b.from = ahead
	return nil
}

// spoolArchives lets an import keep a large archive on disk, until end is called. Such a body may be longer than others.
func (req *request) spoolArchives(cfg *importer.Config, file *body) (end func()) {
	var spool *server.Spool
	job := cfg.Options.Job
	job.Spool = func(archive io.Reader) (_ *io.SectionReader, err error) {
		if spool, err = req.s.spool(); err != nil {
			return nil, err
		}
		file.extra = job.FileRoom
		to := bufio.NewWriterSize(spool, spoolChunk)
		_, err = to.ReadFrom(archive)
		if err == nil {
			err = to.Flush()
		}
		return spool.Reader(), err
	}
	return func() {
		if spool != nil {
			spool.Close()
		}
	}
}
