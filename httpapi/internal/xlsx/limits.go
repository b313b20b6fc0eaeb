package xlsx

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"

	"todod/httpapi/internal/importjob"
)

// The limits of a workbook. The library keeps all parts in memory, and builds a tree of everything but the rows.
const (
	// maxUnpacked limits the bytes of all parts. 100,000 rows of ten columns take about half of it.
	maxUnpacked = 96 << 20
	// maxSheets limits the sheets.
	maxSheets = 256
	// maxText limits the bytes of all cells. Many cells may refer to one long text.
	maxText = 256 << 20
	// maxElements limits the XML elements outside rows. A distinct text takes two.
	maxElements = 1_000_000
	// maxInRow limits the XML elements of a row, which has at most 16,384 cells.
	maxInRow = 100_000
	// maxColumn is the last column of a table. Merged cells beyond it are not filled.
	maxColumn = 256
	// maxExcess limits the cells beyond that column, empty ones included. The library builds all cells of a row up to its last
	// value, only for the row to be refused. It allows 124 rows that reach the last column of a sheet.
	maxExcess = 2_000_000
	// maxDepth limits the nesting of XML elements.
	maxDepth = 64
	// maxToken limits the bytes of an XML tag or text. A cell has at most 32,767 characters.
	maxToken = 1 << 20
)

// checkLimits checks the size and the XML of all parts. The library takes a syntax error for the end of a sheet.
func checkLimits(job *importjob.Job, file []byte) error {
	archive, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return errDamaged
	}
	size := uint64(0)
	for _, part := range archive.File {
		size += min(part.UncompressedSize64, maxUnpacked+1) // min prevents an overflow
		if size > maxUnpacked {
			return fmt.Errorf("the workbook unpacks to more than %d MiB: save the sheet with the to-dos as CSV", maxUnpacked>>20)
		}
	}
	elements := 0
	for _, part := range archive.File {
		if err := checkPart(job, part, &elements); err != nil {
			return err
		}
	}
	return nil
}

var errComplex = errors.New("the workbook has too many texts or styles: save the sheet with the to-dos as CSV")

// checkPart checks the XML of one file in the workbook's archive against the limits. It adds the number of its XML
// elements outside rows to *elements. Only the XML files below xl/ must be well-formed.
func checkPart(job *importjob.Job, part *zip.File, elements *int) error {
	r, err := part.Open()
	if err != nil {
		return errDamaged
	}
	defer r.Close()

	isXML := strings.HasPrefix(part.Name, "xl/") && strings.HasSuffix(part.Name, ".xml")
	limited := &io.LimitedReader{R: job.Reader(r)}
	dec := xml.NewDecoder(limited)
	dec.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }

	const sheetDataDepth, rowDepth = 2, 3 // <worksheet><sheetData><row>
	depth, rowElements := 0, 0
	inSheetData := false
	for {
		// The decoder holds a whole token in memory, so each token gets its own limit of bytes.
		limited.N = maxToken
		token, err := dec.Token()
		switch {
		// The part has really ended, and not at the limit. Or it is no XML at all.
		case err == io.EOF && limited.N > 0, err != nil && !isXML && depth == 0:
			return nil
		case limited.N == 0: // the token is too long
			return errComplex
		case err != nil && isXML:
			return errDamaged
		case err != nil: // a picture or a drawing
			return nil
		}

		switch token := token.(type) {
		case xml.EndElement:
			depth--
		case xml.StartElement:
			depth++
			if depth <= sheetDataDepth {
				inSheetData = depth == sheetDataDepth && token.Name.Local == "sheetData"
			}
			switch {
			case !inSheetData:
				*elements++
			case depth == rowDepth && token.Name.Local == "row":
				rowElements = 0
			default:
				rowElements++
			}
			if *elements > maxElements || rowElements > maxInRow || depth > maxDepth {
				return errComplex
			}
		}
	}
}
