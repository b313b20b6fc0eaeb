package format

import (
	"archive/zip"
	"bytes"
	"cmp"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"todod/httpapi/api"
	"todod/httpapi/internal/importjob"
	"todod/httpapi/internal/intake"
)

// A ZIP archive is an Excel workbook, or holds files that are read one by one: Todoist's backup has a CSV file for each project,
// Vikunja's has data.json, and Notion's has a CSV file for each database. Nothing is unpacked to disk.

func isArchive(head []byte) bool {
	return bytes.HasPrefix(head, []byte("PK\x03\x04")) || bytes.HasPrefix(head, []byte("PK\x05\x06"))
}

// member is a file of an archive, or a sheet of a workbook.
type member struct {
	name, list string
	decode     decoder // nil if it cannot hold to-dos
}

const anArchive = "a ZIP archive or a workbook"

// openArchive stores a ZIP file, checks its limits, and returns a Format whose decoder reads its contents. The file is
// todod's own export, an Excel workbook, or an archive of files with to-dos.
func openArchive(r io.Reader, opt Options) (*Format, error) {
	job := opt.Job
	file, err := holdArchive(r, job)
	if err != nil {
		return nil, err
	}
	archive, err := readDirectory(file, job)
	if err != nil {
		return nil, err
	}

	switch export, strays := ownExport(archive); {
	case export != nil:
		f, err := openOwnArchive(archive, export, strays, job)
		return f, cmp.Or(job.Err(), err)
	case file.Size() > maxWhole:
		return nil, tooLargeFault(anArchive)
	case len(archive.File) > maxMembers:
		return nil, fatalFault(1, "the archive has more than %d files: unpack it and import the files with to-dos", maxMembers)
	}

	unpackedSize := uint64(0)
	names := map[string]bool{}
	for _, f := range archive.File {
		unpackedSize += min(f.UncompressedSize64, maxUnpacked+1) // min keeps a false size from overflowing the sum
		if unpackedSize > maxUnpacked {
			return nil, fatalFault(1, "the archive unpacks to more than %d MiB: unpack it and import the files with to-dos",
				maxUnpacked>>20)
		}
		names[f.Name] = true
	}
	// A large file needs the node's permission before it is kept in memory.
	if unpackedSize >= smallFile || file.Size() >= smallFile {
		if err := reserveMemory(job); err != nil {
			return nil, err
		}
	}

	f := *zipFormat
	var members []member
	switch {
	case names["xl/workbook.xml"] && job.Sheets != nil:
		f = *xlsxFormat
		members, err = sheetsOf(file, job)
	case names["mimetype"] || names["[Content_Types].xml"] || names["Index/Document.iwa"]: // OpenDocument, Office, iWork
		err = fatalFault(1, "this kind of office document is not read: save the table as xlsx or CSV")
	default:
		members, err = filesOf(archive, job, opt.Encoding)
	}

	f.decode = func(r *intake.Source, opt Options, take yieldFunc) error {
		return readMembers(&input{Options: opt, src: r, take: take}, members)
	}
	return &f, cmp.Or(job.Err(), err) // a reader that was stopped reports damage
}

var (
	// nameSuffix matches the id that Todoist or Notion puts after the name of a list.
	nameSuffix = regexp.MustCompile(` \[[0-9A-Za-z]+\]$| [0-9a-f]{32}(_all)?$`)
	notionFile = regexp.MustCompile(` [0-9a-f]{32}(_all)?\.(csv|md)$`)
)

// filesOf returns the files of an archive, with a decoder for each that may hold to-dos. It verifies those files, so
// that a damaged archive stores nothing.
func filesOf(archive *zip.Reader, job *importjob.Job, enc Encoding) (members []member, err error) {
	listOf := func(name string) string {
		return nameSuffix.ReplaceAllString(strings.TrimSuffix(path.Base(name), path.Ext(name)), "")
	}

	hasFile := map[string]bool{}      // by base name
	hasFullTable := map[string]bool{} // by list: Notion's NAME_all.csv has all rows of a database
	for _, f := range archive.File {
		f.Name = strings.ReplaceAll(decodeName(f.Name, enc), `\`, "/")
		hasFile[path.Base(f.Name)] = true
		if strings.HasSuffix(f.Name, "_all.csv") {
			hasFullTable[listOf(f.Name)] = true
		}
	}

	for _, f := range archive.File {
		base := path.Base(f.Name)
		ext := strings.ToLower(path.Ext(f.Name))
		m := member{name: f.Name, list: listOf(f.Name)}
		// Notion repeats the rows of a database in its views and pages.
		coveredByFullTable := hasFullTable[m.list] || ext == ".md" && len(hasFullTable) > 0
		switch { // a file of an empty case gets no decoder, and is reported as left out
		case isClutter(f.Name):
			continue
		case !mayHoldToDos(base), strings.HasPrefix(f.Name, "attachments/"):
		case hasFile["data.json"] && hasFile["VERSION"] && base != "data.json": // Vikunja's filters and attachments
		case coveredByFullTable && notionFile.MatchString(base) && !strings.HasSuffix(base, "_all.csv"):
		default:
			if err := verify(f, job); err != nil {
				return nil, err
			}
			m.decode = func(outer *intake.Source, opt Options, take yieldFunc) error {
				opt.LabelledCSV = ext == ".csv"
				return withMember(f, job, func(r io.Reader) error { return decodeMember(r, outer, opt, take) })
			}
		}
		members = append(members, m)
	}
	return members, nil
}

// decodeName returns the name of a member in UTF-8. A name in another encoding has that of the import, or else code page
// 437, which is the default of ZIP.
func decodeName(name string, enc Encoding) string {
	switch {
	case utf8.ValidString(name):
		return name
	case !enc.IsUTF8():
		return string(enc.Decode([]byte(name)))
	}
	name, _ = charmap.CodePage437.NewDecoder().String(name) // each byte is a character
	return name
}

// mayHoldToDos reports whether a member has the name of a file that is read.
func mayHoldToDos(name string) bool {
	return slices.Contains([]string{".csv", ".tsv", ".json", ".ics", ".md"}, strings.ToLower(path.Ext(name)))
}

// isClutter reports whether a member is a folder, or a file that macOS adds.
func isClutter(name string) bool {
	return strings.HasSuffix(name, "/") || strings.HasPrefix(name, "__MACOSX/") || path.Base(name) == ".DS_Store"
}

// verify checks that a member can be unpacked.
func verify(f *zip.File, job *importjob.Job) error {
	if withMember(f, job, func(r io.Reader) error { _, err := io.Copy(io.Discard, r); return err }) != nil {
		return fatalFault(1, "%.100q in the archive is damaged or encrypted: unpack the archive, or download it again", f.Name)
	}
	return nil
}

func withMember(f *zip.File, job *importjob.Job, read func(io.Reader) error) error {
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	return read(job.Reader(r))
}

// decodeMember reads a file of an archive through src.
func decodeMember(r io.Reader, src *intake.Source, opt Options, take yieldFunc) error {
	isOwnArchive := opt.Job.File != nil
	if isOwnArchive { // todod writes UTF-8
		opt.Encoding = Encoding{}
	}
	*src = *intake.NewSource(r, opt.Encoding)
	src.Declared = src.Declared || isOwnArchive

	f, err := chooseFormat(src, nil, opt)
	if IsUndecodable(err) && opt.LabelledCSV {
		return err
	}
	if err != nil || f.decode == nil {
		return noTable(1, "it holds no to-dos in a known format")
	}
	return f.decode(src, opt, take)
}

// sheetsOf returns the sheets of a workbook.
func sheetsOf(file *io.SectionReader, job *importjob.Job) (all []member, err error) {
	raw := make([]byte, file.Size())
	if _, err := io.ReadFull(file, raw); err != nil {
		return nil, err
	}
	sheets, err := job.Sheets(job, raw)
	if err != nil {
		return nil, fatalFault(1, "%s", err)
	}
	for _, sheet := range sheets {
		m := member{name: sheet.Name, decode: decodeSheet(sheet)}
		// A default name such as "Sheet1" makes no name for a list.
		if !firstSheet.MatchString(sheet.Name) {
			m.list = sheet.Name
		}
		all = append(all, m)
	}
	return all, nil
}

// firstSheet matches the default names of a first sheet, which make no name for a list.
var firstSheet = regexp.MustCompile(`^(Sheet|Tabelle|Tabellenblatt|Feuil|Feuille)( ?1)?$`)

// readMembers reads each file of an archive, or sheet of a workbook, as a list. A member that cannot be read is
// reported, and the others are imported. Undecodable text stops the whole import. Like a decoder,
// it returns io.EOF on success.
func readMembers(in *input, members []member) error {
	readable := slices.DeleteFunc(slices.Clone(members), func(m member) bool { return m.decode == nil })
	in.severalMembers = len(readable) > 1

	var faults []*Fault
	for _, m := range readable {
		err := readMember(in, m)
		if f, ok := err.(*Fault); ok {
			f.File = intake.Excerpt(m.name)
			if f.Undecodable {
				return f
			}
			faults = append(faults, f)
		} else if err != io.EOF || in.stopped {
			return err
		}
	}

	if len(readable) == 0 {
		return fatalFault(1, "the archive has no CSV, JSON, iCalendar or Markdown file: unpack it and import the file with the to-dos")
	}
	if len(faults) == len(readable) { // all failed: prefer the fault of a member that may hold to-dos
		firstWithTodos := slices.IndexFunc(faults, func(f *Fault) bool { return !f.noTodos })
		return faults[max(0, firstWithTodos)]
	}

	reportLeftOut(in, members, faults)
	// Report the user's column mappings that matched no table. A key such as "#3" is a position, not a heading.
	for heading := range in.Job.Map {
		if !strings.HasPrefix(heading, "#") &&
			!slices.ContainsFunc(in.Job.Columns, func(c api.ImportColumn) bool { return strings.EqualFold(c.Name, heading) }) {
			in.reportSkipped(1, "no table of the file has the column %.100q to map", heading)
		}
	}
	return io.EOF
}

// maxLeftOut is how many members without to-dos the report names one by one. Notion has a file for each page and picture.
const maxLeftOut = 3

// reportLeftOut reports the members of an archive that could not be read, and those that hold no to-dos. More than
// maxLeftOut of the latter get one notice together.
func reportLeftOut(in *input, members []member, faults []*Fault) {
	var withoutTodos []*Fault
	for _, f := range faults {
		nonFatal := &Fault{File: f.File, Line: f.Line, Reason: f.Reason, Extra: f.noTodos, Needs: f.Needs}
		if f.noTodos && f.Needs == "" { // no parameter of the import would help
			withoutTodos = append(withoutTodos, nonFatal)
		} else {
			in.report(nonFatal)
		}
	}
	for _, m := range members {
		if m.decode == nil {
			withoutTodos = append(withoutTodos, &Fault{
				File:   intake.Excerpt(path.Base(m.name)),
				Line:   1,
				Reason: "this file of the archive was left out",
				Extra:  true,
			})
		}
	}

	if len(withoutTodos) > maxLeftOut {
		in.reportSkipped(1, "%d files or sheets were left out, such as %q and %q",
			len(withoutTodos), withoutTodos[0].File, withoutTodos[len(withoutTodos)-1].File)
		return
	}
	for _, f := range withoutTodos {
		in.report(f)
	}
}

// readMember decodes one file of an archive, or sheet of a workbook, and passes on its to-dos and faults with the
// member's name. It returns io.EOF on success.
func readMember(in *input, m member) error {
	opt := in.Options
	salt := hash(m.name)
	listsBefore := len(in.Job.Lists)
	empty := true
	opt.file = intake.Excerpt(path.Base(m.name))
	opt.list = m.list

	err := m.decode(in.src, opt, func(e *Entry, err error) bool {
		if f, ok := err.(*Fault); ok {
			f.File = opt.file
			in.report(f)
			return !in.stopped
		}
		entry := *e // the reader may still refer to e as a parent
		entry.File = opt.file
		entry.From = cmp.Or(e.From, m.list)
		if e.From == "" && !in.severalMembers { // the name of the only file makes no useful tag
			entry.noListTag = true
		}
		empty = false
		for _, id := range []*uint64{&entry.ID, &entry.Parent} { // ids are unique only within a member
			if *id != 0 {
				*id ^= salt
			}
		}
		in.emit(&entry)
		return !in.stopped
	})

	if err == io.EOF && empty && len(in.Job.Lists) == listsBefore {
		in.declareList(api.List{Name: m.list}) // a member without to-dos becomes an empty list
	}
	return err
}
