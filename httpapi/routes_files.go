package httpapi

import (
	"net/http"
	"strings"

	"todod/httpapi/api"
	"todod/httpapi/format"
	"todod/httpapi/openapi"
)

var (
	exportParams = []string{"format", "tz", "consistency"}
	importParams = []string{"format", "tz", "date_order", "dry_run", "map"}

	imported = api.ImportReport{List: "bob", Format: format.CSV, Added: 1, Rev: 42, Lines: []api.ImportLine{{Line: 2, Did: api.DidAdd, ID: 1}}}
	listFile = formats{
		"text/csv":         "title,date\r\nDentist,2018-12-19\r\n",
		"text/plain":       "Dentist due:2018-12-19 uid:a7\n",
		"text/calendar":    "BEGIN:VCALENDAR\r\nBEGIN:VTODO\r\nUID:a7\r\nSUMMARY:Dentist\r\nDUE;VALUE=DATE:20181219\r\nEND:VTODO\r\nEND:VCALENDAR\r\n",
		"application/json": "",
	}
)

var fileWords = openapi.Words{
	"tz": {Description: "The time zone in which midnight means a date without a time, by its IANA name. Only Taskwarrior needs it. Default: UTC.", MaxLength: 64, Examples: []any{"Europe/Zurich"}},
}

var importWords = openapi.Words{
	"format": {Description: "The format of the file. By default it is recognised, and so is the program that wrote it.", Enum: enumOf(format.ImportNames())},
	"tz":     {Description: "The time zone into which instants of the file are converted, by its IANA name. Default: that of the list, or UTC.", MaxLength: 64, Examples: []any{"Europe/Zurich"}},
	"date_order": {Description: "How dates such as 5/6/2026 in the file are meant. By default all dates of the file decide. If they cannot, nothing is stored.",
		Enum: []any{format.DayFirst, format.MonthFirst}, Examples: []any{format.DayFirst}},
	"map": {Description: "COLUMN=FIELD reads a column of a table as that field. COLUMN is its heading, or #N for the Nth column. An empty FIELD leaves it out. Repeat the parameter for more columns. Fields: " +
		strings.Join(format.Fields(), ", ") + ".", Examples: []any{"title=title"}},
	"key": {Description: "The Idempotency-Key of the import.", Examples: []any{"0123456789abcdef"}},
}

// importReportWords describes the parts of an import's report and progress.
var importReportWords = openapi.Words{
	"ImportReport.program":   {Description: "The program that wrote the file, if it was recognised."},
	"ImportReport.columns":   {Description: "Which column became which field, and which keys of JSON were left out."},
	"ImportReport.lists":     {Description: "The lists of the file."},
	"ImportReport.remarks":   {Description: "Remarks about the whole file."},
	"ImportReport.needs":     {Description: "The parameter without which the file, or a table in it, cannot be read. Plain text needs format, dates such as 5/6/2026 need date_order, and a table without clear titles needs map.", Enum: []any{"format", "date_order", "map"}},
	"ImportColumn.file":      {Description: "The file of an archive, or the sheet of a workbook."},
	"ImportColumn.name":      {Description: "The heading of the column, or the path of the key."},
	"ImportColumn.position":  {Description: "The place of the column, from 1. Absent if it cannot be mapped."},
	"ImportColumn.field":     {Description: "The field that it became. Absent if it was left out."},
	"ImportColumn.values":    {Description: "How many of its cells are not empty."},
	"ImportColumn.example":   {Description: "The beginning of its first value."},
	"ImportColumn.remark":    {Description: "Why it was left out, or how it was read."},
	"ImportList.name":        {Description: "The name of the list."},
	"ImportList.entries":     {Description: "How many entries the file has for it."},
	"ImportList.created":     {Description: "Whether an import of all lists created it. Undoing the revs leaves it empty."},
	"ImportLine.file":        {Description: "The file of an archive, or the sheet of a workbook."},
	"ImportLine.list":        {Description: "In an import of all lists: the list that received the entry."},
	"ImportLine.preview":     {Description: "In a dry run, for the first 20 entries: the entry as it was read."},
	"ImportProgress.running": {Description: "Whether this node is running the import."},
	"ImportProgress.handled": {Description: "How many entries of the file have been handled."},
	"ImportProgress.total":   {Description: "About how many there are. Absent if that is not known."},
}

var transferRoutes = []route{
	{http.MethodGet, "/v1/lists/{list}/export", getExport, exportParams, about{
		id: "exportList", who: reader, does: "Export a list as a file",
		more: "The file has the list as it was at one moment, in the order that people gave it.",
		how:  reads | tagged, gives: listFile, needs: []string{"format"}, fails: []api.Code{api.CodeNotFound}, words: fileWords,
	}},
	{http.MethodPost, "/v1/lists/{list}/import", postImport, importParams, about{
		id: "importList", who: writer, does: "Import the entries of a file into a list",
		more: "The format is recognised from the content if format is left out. The file may have 256 MiB and is imported in parts of up to 1,000 entries, each completely or not at all.\n\nEntries are found again by their uid or, if the file has none, by title, date, time and parent. You can therefore send a file again after a failure, and importing it twice changes nothing. An entry with an error is refused and named in the report; the others are imported.",
		how:  writes, body: listFile, gives: imported, words: importWords,
	}},
	{http.MethodGet, "/v1/export", getExport, []string{"consistency"}, about{
		id: "exportAll", who: lists, does: "Export all your lists as one JSON file",
		more: "The file has the lists that you own, with their properties, as they were at one moment. POST /v1/import reads it.",
		how:  reads | tagged, gives: formats{"application/json": ""},
	}},
	{http.MethodPost, "/v1/import", postImport, append([]string{"list"}, importParams...), about{
		id: "importAll", who: lists, does: "Import the lists of a file",
		more: "Each list of the file goes into your list of that name, which is created if it is missing. Entries without a list go into the list that the parameter list names, by default inbox. Everything else is as in the import into one list.",
		how:  writes, body: listFile, gives: imported, words: importWords,
	}},
	{http.MethodGet, "/v1/import", getImportProgress, []string{"key"}, about{
		id: "importProgress", who: lists, does: "See how far your import is",
		more:  "Ask the node that received the file, with the same session or token.",
		gives: api.ImportProgress{Running: true, Handled: 3000, Total: 10000}, needs: []string{"key"}, words: importWords,
	}},
}
