// Package values has the routes that put, get, list and delete values. A value is stored as an entry whose title is its key,
// so deleting one is left to package todos. Package changes has the watch.
package values

import (
	"net/http"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/openapi"
	"todod/httpapi/internal/routes/todos"
	"todod/httpapi/internal/web"
)

const exampleValue = `{"port":5432}`

var Routes = []web.Route{
	{
		Method: http.MethodGet, Path: web.ValuesPath, Serve: listValues,
		Params: append([]string{"prefix", "key"}, web.PageParams...), Repeatable: []string{"key"},
		About: web.About{
			ID: "listValues", Who: web.Reader, Does: "Read a page of keys with their values",
			More: "They come in the order of listKeys. A page ends early at about 2 MiB of values. " +
				"Repeat the parameter key to read only those keys, at one moment. Missing ones are left out.",
			How: web.Reads | web.SendsETag, Words: listValuesWords,
			Gives: api.Values{List: "app", Rev: 42, Values: []api.Value{{Key: "db/main", Value: exampleValue, ETag: "7.42"}}},
		},
	},
	{Method: http.MethodDelete, Path: web.ValuesPath, Serve: deleteValues, Params: []string{"prefix", "purge"}, About: web.About{
		ID: "deleteValues", Who: web.Writer, Does: "Delete all keys with a prefix",
		More: "Their entries move to the trash as in bulk, which keeps those with other open subtasks. " +
			"That is refused for over 256 MiB of values. " +
			"All are deleted or none, at most 1,000 entries and 2 MiB. If-Match and If-None-Match are refused.",
		How: web.Writes, Needs: []string{"prefix"}, Gives: api.BulkResult{Rev: 42, IDs: []uint64{1, 7}},
		Words: openapi.Words{"prefix": {
			Description: "The text with which the keys begin. It is no pattern.",
			MinLength:   1, MaxLength: todo.MaxUID, Examples: []any{"gh-"},
		}},
	}},
	{Method: http.MethodGet, Path: web.ValuePath, Serve: getValue, Params: []string{"consistency", "rev"}, About: web.About{
		ID: "getValue", Who: web.Reader, Does: "Read the value of a key",
		More: "The answer is the value, byte for byte. One that notes cannot hold has the type application/octet-stream. " +
			"If the title of the entry is not the key, Todod-Note says so.",
		How:   web.Reads | web.SendsETag | web.SendsNote | web.SendsTTL,
		Words: getValueWords,
		Gives: web.TextOrBytes(exampleValue),
		Fails: []api.Code{api.CodeNotFound, api.CodeGone},
	}},
	{Method: http.MethodPut, Path: web.ValuePath, Serve: putValue, Params: []string{"ttl"}, About: web.About{
		ID: "putValue", Who: web.Writer, Does: "Store a value under a key",
		More: "The body is stored as it is, whatever its Content-Type. It may be empty, and has at most 512 KiB.\n\n" +
			"Up to 16 KiB of UTF-8 without control characters other than tabs and line ends become the notes of the entry with the key. " +
			"For any other value, the notes only describe it. The key becomes the title. Other fields stay. " +
			"A missing entry is created, with its list if needed, and the answer is then 201.\n\n" +
			"A text that describes such a value never replaces stored bytes. The key's own description leaves them alone, " +
			"and another one is refused with the reason only_a_description.\n\n" +
			"With ttl, the key is deleted permanently once that time has passed without a change. It never ends early. " +
			"It can end late, because each new leader starts the whole lifetime again. " +
			"Such a put always gives a new ETag, and a put without ttl makes the key permanent. " +
			"A to-do with its own title, a date, comments or subtasks refuses ttl with the reason not_a_value.\n\n" +
			"If-Match and If-None-Match work as in putKey. A Content-Range of a part is refused.",
		How: web.Writes | web.SendsETag | web.Upserts, Words: putValueWords, Body: web.TextOrBytes(exampleValue),
	}},
	{Method: http.MethodDelete, Path: web.ValuePath, Serve: todos.DeleteEntry, Params: web.DropParams, About: web.About{
		ID: "deleteValue", Who: web.Writer, Does: "Delete a key with its value", More: "It is the same as deleteKey.",
		How: web.Writes | web.ChecksETag, Words: todos.KeyParamWords, Fails: []api.Code{api.CodeNotFound},
	}},
}

var Words = openapi.Words{
	"Value":          {Description: "A key with its value."},
	"Value.key":      {Description: "The uid of the entry.", MinLength: 1, MaxLength: todo.MaxUID},
	"Value.value":    {Description: "The notes of the entry. If bytes is set, they only describe the value.", MaxLength: todo.MaxNotes},
	"bytes":          {Description: "Of a value that is binary, or longer than 16 KiB. The notes then only describe it."},
	"Bytes":          {Description: "A value that notes cannot hold."},
	"Bytes.size":     {Type: web.Number, Description: "Its length in bytes."},
	"Bytes.sha256":   {Description: "Its SHA-256, in hexadecimal."},
	"Bytes.base64":   {Description: "The value in base64. Only a page of values and an export have it."},
	"Command.base64": {Description: "In place of value: any bytes, at most 512 KiB, in base64 with padding."},
	"Values.values":  {Description: "A page of values."},
	"ttl": {
		Type:        web.Number,
		Description: "The lifetime of a value in seconds, as it was put. Any other put or patch removes it.",
	},
	"Command.ttl": {
		Type: web.Number, Minimum: new(int64(1)), Maximum: new(int64(todo.MaxTTL)),
		Description: "With value: its lifetime in seconds, as in putValue.",
	},
	"Command.value": {
		Description: "For a put with key, in place of all fields: the value to store, as in putValue. The result is an add or a patch.",
		MaxLength:   todo.MaxValue,
	},
}

var listValuesWords = openapi.Words{
	"prefix": todos.KeyParamWords["prefix"],
	"key": {
		Description: "In place of prefix: only the entry with this key. Repeat the parameter for more keys.",
		Type:        openapi.Types{"array"}, MaxItems: todo.MaxPage, Examples: []any{[]any{"db/main"}},
		Items: &openapi.Schema{Type: openapi.Types{"string"}, MinLength: 1, MaxLength: todo.MaxUID},
	},
}

var getValueWords = openapi.Words{
	"key": todos.KeyParamWords["key"],
	"rev": {
		Description: "The rev of an event of this key, to get the value that the key had then. It works while the event is kept.",
		Minimum:     new(int64(1)), Examples: []any{42},
	},
}

// putValueWords describe the parameter ttl, which unlike the field may have a unit.
var putValueWords = openapi.Words{
	"key": todos.KeyParamWords["key"],
	"ttl": {
		Description: "The lifetime: whole seconds or a duration such as 15m, from 1 second to 24 hours.",
		Examples:    []any{"15m"},
	},
}
