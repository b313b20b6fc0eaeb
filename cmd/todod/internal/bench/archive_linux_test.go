package bench

import (
	"archive/zip"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/httpapi/api"
)

// writeArchive writes a ZIP export with 10,000 to-dos, whose files fill a cluster.
func writeArchive(b *testing.B, to io.Writer) {
	archive, left := zip.NewWriter(to), allFiles
	add := func(name string, content []byte) {
		w, err := archive.CreateHeader(&zip.FileHeader{Name: name})
		must(b, err)
		_, err = w.Write(content)
		must(b, err)
	}
	var entries []string
	for i := range 10_000 {
		comments := ""
		if size := min(left, largestFile); size > 0 {
			data := randomFile(size)
			add(fmt.Sprint("attachments/", i), data)
			comments, left = fmt.Sprintf(`{"attachment":{"name":"a.bin","size":%d,"sha256":"%x"}}`, size, sha256.Sum256(data)), left-size
		}
		entries = append(entries, fmt.Sprintf(`{"title":"Box %d","comments":[%s]}`, i, comments))
	}
	add("todod.json", []byte(`{"format":"todod","version":1,"list":"home","rev":1,"entries":[`+strings.Join(entries, ",\n")+"]}"))
	must(b, archive.Close())
}

// BenchmarkArchiveMemory measures the peak memory of a node while it imports and exports the largest ZIP of the default settings.
// The goal is 256 MB. Use -benchtime 1x.
func BenchmarkArchiveMemory(b *testing.B) {
	ctx, nodes := b.Context(), clusterOf(b, measuredProgram(b), 1)
	c := rootClient(b, nodes[0])
	file, err := os.Create(filepath.Join(b.TempDir(), "lists.zip"))
	must(b, err)
	defer file.Close()
	writeArchive(b, file)
	b.ReportMetric(peakOfAny(nodes, func() {
		report, _, err := c.ImportAll(ctx, "", "", file, api.ImportOptions{})
		must(b, err)
		if report.Added != 10_000 || report.Remarks[0] != "26 attached files were added" {
			b.Fatalf("added %d: %q", report.Added, report.Remarks)
		}
	}), "import-MB")
	must(b, nodes[0].Stop(ctx)) // a new process holds no memory of the import
	must(b, nodes[0].Start())
	must(b, nodes[0].Ready(ctx))
	b.ReportMetric(peakOfAny(nodes, func() {
		export, err := c.ExportAllZIP(ctx, api.ReadOptions{})
		must(b, err)
		defer export.Close()
		if size, err := io.Copy(io.Discard, export); err != nil || size < allFiles {
			b.Fatalf("exported %d bytes: %v", size, err)
		}
	}), "export-MB")
	b.ReportMetric(0, "ns/op")
}
