package format

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"

	"todod/fsm/todo"
	"todod/httpapi/internal/importjob"
	"todod/httpapi/internal/intake"
)

// Todod's own archive has the JSON export as importjob.ExportName, and the attached files in folders beside it. They are found by
// their size and SHA-256, so the archive may be unpacked and packed again.

// ownExport returns the JSON of todod's own archive, or nil for any other archive. strays are the files beside it, such as
// Thumbs.db. None of them can hold to-dos.
func ownExport(archive *zip.Reader) (export *zip.File, strays []string) {
	var top []*zip.File // the files that are nested least
	minDepth := 0
	for _, f := range archive.File {
		name := strings.ReplaceAll(f.Name, `\`, "/")
		switch depth := strings.Count(name, "/"); {
		case isClutter(name):
		case top == nil || depth < minDepth:
			top = []*zip.File{f}
			minDepth = depth
		case depth == minDepth:
			top = append(top, f)
		}
	}

	for _, f := range top {
		switch base := path.Base(strings.ReplaceAll(f.Name, `\`, "/")); {
		case base == importjob.ExportName && export == nil:
			export = f
		case mayHoldToDos(base): // todod's archive has no second file with to-dos
			return nil, nil
		default:
			strays = append(strays, base)
		}
	}
	return export, strays
}

// openOwnArchive checks the limits of todod's own ZIP export, and returns a Format that decodes export, its JSON file.
// It sets job.File, through which the import finds attachments. strays are unrelated files, which are reported.
func openOwnArchive(archive *zip.Reader, export *zip.File, strays []string, job *importjob.Job) (*Format, error) {
	if export.UncompressedSize64 > maxUnpacked {
		return nil, fatalFault(1, "%s has more than %d MiB: export fewer lists at a time", importjob.ExportName, maxUnpacked>>20)
	}

	// The export names an attachment by its size and hash, so the other files are indexed by size.
	files := &archivedFiles{job: job, unread: map[int64][]*zip.File{}, read: map[string]archivedFile{}}
	// The possible attachments may unpack to the cluster's quota for files (FileRoom), plus the limit of any archive.
	room := job.FileRoom + maxUnpacked
	for _, f := range archive.File {
		if size := int64(f.UncompressedSize64); f != export && f.UncompressedSize64 <= todo.MaxAttachment {
			files.unread[size] = append(files.unread[size], f)
			room -= size
		}
	}
	if room < 0 {
		return nil, fatalFault(1, "the archive unpacks to more than %d MiB: ask an admin to raise attachments_mib",
			(job.FileRoom+maxUnpacked)>>20)
	}

	if err := verify(export, job); err != nil {
		return nil, err
	}

	job.File = files.find
	f := *zipFormat
	f.decode = func(src *intake.Source, opt Options, take yieldFunc) error {
		if strays != nil &&
			!take(nil, skippedFault(1, "files beside %s were left out: %.200q", importjob.ExportName, strings.Join(strays, ", "))) {
			return io.EOF
		}
		return withMember(export, job, func(r io.Reader) error { return decodeMember(r, src, opt, take) })
	}
	return &f, nil
}

// archivedFiles finds the attached files of an archive. It hashes each member at most once.
type archivedFiles struct {
	job    *importjob.Job
	unread map[int64][]*zip.File   // by size
	read   map[string]archivedFile // by SHA-256
}

type archivedFile struct {
	member *zip.File
	kind   string
}

// find returns the content and the media type of the archived file with a size and a SHA-256 in hex, or nil. It hashes
// the unread files of that size until one matches. It implements Job.File.
func (a *archivedFiles) find(size int64, sum string) (content io.ReaderAt, mediaType string) {
	for a.read[sum].member == nil && len(a.unread[size]) > 0 {
		f := a.unread[size][0]
		a.unread[size] = a.unread[size][1:]
		if b, err := a.unpack(f); err == nil {
			hash := sha256.Sum256(b)
			kinds := todo.AttachmentTypes()
			kind := http.DetectContentType(b)
			if !slices.Contains(kinds, kind) {
				kind = kinds[len(kinds)-1] // the type that stands for all other files
			}
			a.read[hex.EncodeToString(hash[:])] = archivedFile{f, kind}
		}
	}

	f := a.read[sum]
	if f.member == nil || int64(f.member.UncompressedSize64) != size {
		return nil, ""
	}
	return lazyFile(sync.OnceValues(func() ([]byte, error) { return a.unpack(f.member) })), f.kind
}

func (a *archivedFiles) unpack(f *zip.File) ([]byte, error) {
	b := make([]byte, f.UncompressedSize64)
	return b, withMember(f, a.job, func(r io.Reader) error { _, err := io.ReadFull(r, b); return err })
}

// lazyFile unpacks a file at the first read, so that a refused upload costs nothing.
type lazyFile func() ([]byte, error)

func (f lazyFile) ReadAt(p []byte, offset int64) (int, error) {
	b, err := f()
	if err != nil {
		return 0, err
	}
	return bytes.NewReader(b).ReadAt(p, offset)
}
