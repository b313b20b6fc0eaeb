package format

import (
	"archive/zip"
	"bytes"
	"io"
	"strconv"
	"strings"
	"testing"
)

// zipOf returns an archive of names and contents.
func zipOf(files ...string) string {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for i := 0; i < len(files); i += 2 {
		f, _ := w.CreateHeader(&zip.FileHeader{Name: files[i]})
		_, _ = io.WriteString(f, files[i+1])
	}
	_ = w.Close()
	return b.String()
}

// zipClaiming returns an archive whose file states a wrong size.
func zipClaiming(name string, size uint64) string {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	f, _ := w.CreateRaw(&zip.FileHeader{Name: name, UncompressedSize64: size, CompressedSize64: 10})
	_, _ = io.WriteString(f, "title\nabcd")
	_ = w.Close()
	return b.String()
}

// workbookOf returns a workbook (ECMA-376) with these rows. Style 1 shows a date as 7/19/20, 2 as 19-Jul 9:00, 3 a percentage.
func workbookOf(properties, rows string) string {
	const main, rel = ` xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`, "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	link := func(kind, target string) string {
		return `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships"><Relationship Id="rId1" Type="` + rel + kind + `" Target="` + target + `"/></Relationships>`
	}
	return zipOf("_rels/.rels", link("/officeDocument", "xl/workbook.xml"), "xl/_rels/workbook.xml.rels", link("/worksheet", "worksheets/sheet1.xml"),
		"xl/workbook.xml", `<workbook`+main+` xmlns:r="`+rel+`">`+properties+`<sheets><sheet name="Plan" sheetId="1" r:id="rId1"/></sheets></workbook>`,
		"xl/styles.xml", `<styleSheet`+main+`><numFmts><numFmt numFmtId="164" formatCode="d-mmm h:mm"/></numFmts>`+
			`<cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/><xf numFmtId="9"/></cellXfs></styleSheet>`,
		"xl/sharedStrings.xml", `<sst`+main+`><si><t>Task</t></si><si><t>Due</t></si><si><t>Progress</t></si><si><t>Vet</t></si></sst>`,
		"xl/worksheets/sheet1.xml", `<worksheet`+main+`><sheetData><row r="2"><c r="B2" t="s"><v>0</v></c><c r="C2" t="s"><v>1</v></c><c r="E2" t="s"><v>2</v></c></row>`+
			rows+`</sheetData></worksheet>`)
}

const sheetRows = `<row r="3"><c r="B3" t="s"><v>3</v></c><c r="C3" s="1"><v>44015</v></c><c r="E3" s="3"><v>1</v></c></row>` +
	`<row r="7"><c r="B7" t="inlineStr"><is><t>Bus</t></is></c><c r="C7" s="2"><v>44031.375</v></c><c r="E7" s="3"><v>0.01</v></c></row>`

func TestArchives(t *testing.T) {
	const head, page = "TYPE,CONTENT,INDENT\n", " 0123456789abcdef0123456789abcdef"
	backup := zipOf("🌱 Garden [123].csv", head+"task,Bed,1\ntask,Planks,2", "Empty [4].csv", head, "Work [6Xa].csv", head+"task,Plan,1\ntask,Call,2", "attachments/a.csv", "title\nNo")
	checkExamples(t, []example{
		{backup, "all", "🌱 Garden: Bed / 🌱 Garden: Planks ^Bed / Work: Plan / Work: Call ^Plan", "a.csv.*left out"},
		{backup, "", "Bed #🌱-Garden / Planks ^Bed #🌱-Garden / Plan #Work / Call ^Plan #Work", "a.csv"},
		{zipOf("data.json", `[{"title":"Home","tasks":[{"title":"Vet"}]}]`, "filters.json", `[{"title":"Mine"}]`, "VERSION", "1"), "all", "Home: Vet", "filters.json"},
		{zipOf("Tasks"+page+".csv", "Name\nA", "Tasks"+page+"_all.csv", "Name\nA\nB", "__MACOSX/._x.csv", "x", "A"+page+".md", "- [ ] C"), "all", "Tasks: A / Tasks: B", `\.md`},
		{zipOf("a.csv", "Task,Due\nA,5/6/2031", "b.md", "- [ ] B", "c.csv", zipOf("d.csv", "title\nD")), "all", "b: B", "a.csv, line 2.*date_order.*c.csv"},
		{zipOf("a.png", "x"), "", "", "has no CSV"},
		{workbookOf("", sheetRows), "all", "x Plan: Vet 2020-07-03 / Plan: Bus 2020-07-19 09:00", ""},
		{workbookOf(`<workbookPr date1904="1"/>`, sheetRows), "", "x Vet 2024-07-04 / Bus 2024-07-20 09:00", ""},
		{workbookOf("", sheetRows), "Dew=date", "", `no column "Dew"`},
	})
}

func TestArchivesBeyondTheLimitsYieldNothing(t *testing.T) {
	var many []string
	for i := range maxMembers + 1 {
		many = append(many, strconv.Itoa(i)+".csv", "title\na")
	}
	two := zipOf("a.csv", "title\nA", "b.csv", "title\nBBBB")
	checkExamples(t, []example{
		{zipOf(many...), "", "", "more than 10000 files"},
		{zipClaiming("a.csv", 1<<63), "", "", "more than 256 MiB"},
		{zipClaiming("a.csv", 7), "", "", "damaged"},
		{zipClaiming("xl/workbook.xml", 100<<20), "", "", "more than 96 MiB"},
		{strings.Replace(two, "BBBB", "CCCC", 1), "", "", `"b.csv".*damaged`},
		{two[:len(two)-30], "", "", "incomplete"},
		{workbookOf("", sheetRows+"<row><c"), "", "", "damaged"},
		{workbookOf("", sheetRows+"<row>"+strings.Repeat("<c/>", 100_001)+"</row>"), "", "", "too many"},
	})
}

func FuzzArchive(f *testing.F) {
	f.Add(zipOf("a [1].csv", "TYPE,CONTENT\ntask,a", "b.md", "- [ ] b"))
	f.Add(zipOf("todod.json", exportWithFile("photo"), "attachments/1/tap.jpg", "photo", "Thumbs.db", ""))
	f.Add(asZip64(zipOf("a.csv", "title\na")))
	f.Fuzz(func(t *testing.T, file string) { checkStorable(t, importIn(file)) })
}

func FuzzWorkbook(f *testing.F) {
	f.Add(sheetRows)
	f.Fuzz(func(t *testing.T, rows string) { checkStorable(t, importIn(workbookOf("", rows))) })
}

// Todod's own archive may have more files than others, but a directory cannot take any amount of memory.
func TestLimitsOfOwnArchives(t *testing.T) {
	const export = `{"format":"todod","version":1,"list":"home","rev":1,"entries":[{"title":"Tap"}]}`
	withFiles := func(n int) string {
		files := []string{"todod.json", export}
		for i := range n {
			files = append(files, "attachments/"+strconv.Itoa(i), "")
		}
		return zipOf(files...)
	}
	checkExamples(t, []example{
		{withFiles(maxMembers + 1), "", "Tap", ""},
		{withFiles(maxOwnMembers), "", "", "more than 100000 files"},
		{zipOf("todod.json", export, "b.md", "- [ ] B"), "all", "home: Tap / b: B", ""},
		{zipClaiming("todod.json", 1<<40), "", "", "more than 256 MiB"},
		{strings.Replace(withFiles(1), "Tap", "Top", 1), "", "", "damaged"},
	})
}
