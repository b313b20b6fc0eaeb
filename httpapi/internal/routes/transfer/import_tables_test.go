package transfer

import (
	"fmt"
	"strings"
	"testing"

	"todod/httpapi/internal/apitest"
)

func TestFirstToDoIsNotTakenForHeadings(t *testing.T) {
	for _, file := range []string{
		"Buy milk,2431-02-01,Done\nCall Ann,2431-02-02,Open\n",
		"Buy milk,2431-02-01,To do\nCall Ann,2431-02-02,Done\n",
		"Fix login,Task,2431-03-04\nCrash,Bug,2431-03-05\n",
		"Buy milk,To do\nCall Ann,Done\nPay rent,To do\n",
	} {
		w := apitest.NewWorld(t)
		wantRefusal(w, "", file, "map", "add a row of headings", "--map")
		report := w.Do("POST", "/v1/import?map=%231=title", file).Report()
		if !strings.Contains(fmt.Sprint(report.Remarks), "was taken for the headings") {
			t.Errorf("%q with a mapping has the remarks %q, want one about its first row", file, report.Remarks)
		}
	}
}

func TestUnusualHeadingsStayHeadings(t *testing.T) {
	for _, file := range []string{
		"Task,Budget,Room,Vendor\nPaint,200,Hall,Ann\n",
		"Task,2431-03-04,2431-03-05\nPaint,x,\n",
		"Task,2031\nPaint,45000\n",
	} {
		wantImport(apitest.NewWorld(t), "", file, "1 0 0 0 0", "Paint")
	}
	wantImport(apitest.NewWorld(t), "", "Task,Room\nPaint,Hall\nTask,Room\n", "1 0 0 0 1", "Paint")
}

func TestColumnMappedToUIDIdentifiesItsRow(t *testing.T) {
	const file = "ID,Task,Due,Parent\n7,Trip,2431-03-04,\n8,Pack,,7\n"
	moved := strings.Replace(file, "Trip,2431-03-04", "Tour,2431-04-05", 1)

	w := apitest.NewWorld(t)
	wantImport(w, "map=ID=uid", file, "2 0 0 0 0", "Trip 2431-03-04 / Pack ^1")
	wantImport(w, "map=ID=uid", moved, "0 1 1 0 0", "Tour 2431-04-05 / Pack ^1")

	// Row numbers do not join different to-dos.
	w = apitest.NewWorld(t)
	wantImport(w, "", "ID,Task\n1,Trip\n", "1 0 0 0 0", "Trip")
	wantImport(w, "", "ID,Task\n1,Tax\n", "1 0 0 0 0", "Trip / Tax")
}

func TestTableWithoutHeadingsKeepsItsFirstRow(t *testing.T) {
	const columns = "map=%231=title&map=%232=date"
	const all = "Buy milk 2431-02-01 / Task 2431-02-02 / Call Ann"
	for _, separator := range []string{",", ";", "\t"} {
		w := apitest.NewWorld(t)
		file := strings.ReplaceAll("Buy milk,2431-02-01\nTask,2431-02-02\nCall Ann,\n", ",", separator)
		for _, counts := range []string{"3 0 0 0 0", "0 0 3 0 0"} {
			if r := wantImport(w, "no_headings=true&"+columns, file, counts, all); r.Remarks != nil {
				t.Errorf("%q gave the remarks %q, want none", file, r.Remarks)
			}
		}
	}
	wantImport(apitest.NewWorld(t), columns, "What,When\nCall Ann,\n", "1 0 0 0 0", "Call Ann")
}
