package format

import (
	"archive/zip"
	"bytes"
	"cmp"
	bin "encoding/binary"
	"errors"
	"io"

	"todod/httpapi/internal/importjob"
)

// holdArchive stores an archive, whose directory is at its end. A large one goes to disk if the job has a spool.
func holdArchive(r io.Reader, job *importjob.Job) (*io.SectionReader, error) {
	raw, err := io.ReadAll(io.LimitReader(r, smallFile))
	if rest := io.MultiReader(bytes.NewReader(raw), r); err == nil && len(raw) == smallFile {
		if job.Spool != nil {
			return job.Spool(rest)
		}
		raw, err = readWhole(rest, job, anArchive)
	}
	return io.NewSectionReader(bytes.NewReader(raw), 0, int64(len(raw))), err
}

// readDirectory reads the directory of an archive, within maxDirectory and maxOwnMembers.
func readDirectory(file *io.SectionReader, job *importjob.Job) (*zip.Reader, error) {
	limited := &directoryReader{file: file, job: job}
	archive, err := zip.NewReader(limited, file.Size())
	limited.done = true
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		err = fatalFault(1, "the ZIP archive is damaged or incomplete: download it again")
	} else {
		err = nil
	}
	return archive, cmp.Or(limited.err, err)
}

// directoryReader counts the records of a directory before package zip parses them, because each costs memory.
type directoryReader struct {
	file          io.ReaderAt
	job           *importjob.Job
	size, records int
	err           error
	done          bool
}

// ReadAt reads from the archive. Until the directory is parsed, it counts the bytes and the records that it reads, and
// fails if they exceed the limits.
func (d *directoryReader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := d.file.ReadAt(p, offset)
	if d.done {
		return n, err
	}
	d.size += n
	d.records += bytes.Count(p[:n], []byte("PK\x01\x02")) // the signature of a file's record in the directory
	declared := uint64(0)
	if n >= 40 && bytes.HasPrefix(p, []byte("PK\x06\x06")) { // the end record of ZIP64 (APPNOTE 4.3.14)
		declared = bin.LittleEndian.Uint64(p[32:]) // the total number of files
	}

	const readTwice = 2000 // records at the end, where package zip first looks for the directory
	switch {
	case d.err != nil: // an earlier read has failed
	case d.size > maxDirectory || d.records > maxOwnMembers+readTwice || declared > maxOwnMembers:
		d.err = fatalFault(1, "the archive has more than %d files, or %d MiB of names: export fewer lists at a time",
			maxOwnMembers, maxDirectory>>20)
	case d.size >= smallFile:
		d.err = reserveMemory(d.job)
	}
	if d.err != nil {
		return 0, d.err
	}
	return n, err
}
