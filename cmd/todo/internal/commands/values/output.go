package values

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

const onlyDescribedInCSV = "todo: CSV only describes a value that is not UTF-8: -o json has its bytes"

// encodable returns a value in a form that JSON and CSV can hold. UTF-8 of any size stays as it is. Other bytes go
// into Bytes, and Value describes them, as in the node's listing.
func encodable(v api.Value) api.Value {
	v.Bytes = nil
	if utf8.ValidString(v.Value) {
		return v
	}
	data := []byte(v.Value)
	sum := sha256.Sum256(data)
	v.Value = todo.DescribeBytes(data)
	v.Bytes = &api.Bytes{
		Size:   len(data),
		SHA256: hex.EncodeToString(sum[:]),
		Base64: base64.StdEncoding.EncodeToString(data),
	}
	return v
}

// printValue prints a value with its key and etag. text prints its text form.
func printValue(a *app.App, cmd *cobra.Command, key, value string, meta api.Meta, text func(io.Writer) error) error {
	v := api.Value{Key: key, Value: value, ETag: strings.Trim(meta.ETag, `"`), TTL: uint64(meta.TTL.Seconds())}
	v = encodable(v)
	return printRows(a, cmd, v, []api.Value{v}, text)
}

// printRows prints values in the format that --output selects.
func printRows(a *app.App, cmd *cobra.Command, jsonValue any, rows []api.Value, text func(io.Writer) error) error {
	return terminal.Result[api.Value]{
		JSONValue: jsonValue,
		Rows:      rows,
		Header:    []string{"key", "value", "etag"},
		Cells:     func(v api.Value) []string { return []string{v.Key, v.Value, v.ETag} },
		Text:      text,
	}.Print(cmd, a.Output)
}
