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
			How: web.Reads | web.SendsETag | web.ReachesKeys, Words: listValuesWords,
			Gives: api.Values{List: "app", Rev: 42, Values: []api.Value{{Key: "db/main", Value: exampleValue, ETag: "7.42"}}},
		},
	},
	{Method: http.MethodDelete, Path: web.ValuesPath, Serve: deleteValues, Params: deleteValuesParams, About: web.About{
		ID: "deleteValues", Who: web.Writer, Does: "Delete all keys with a prefix",
		More: "Their entries move to the trash as in bulk, which keeps those with other open subtasks. " +
			"That is refused for over 256 MiB of values. With purge, values are deleted permanently, and to-dos go to the trash. " +
			"A key with a lifetime is always deleted permanently. All are deleted or none, at most 1,000 entries and 2 MiB. " +
			"With after, any number is deleted in parts. If-Match and If-None-Match are refused.",
		How: web.Writes, Needs: []string{"prefix"}, Gives: api.BulkResult{Rev: 42, IDs: []uint64{1, 7}},
		Words: deleteValuesWords,
	}},
	{Method: http.MethodGet, Path: web.ValuePath, Serve: getValue, Params: []string{"consistency", "rev"}, About: web.About{
		ID: "getValue", Who: web.Reader, Does: "Read the value of a key",
		More: "The answer is the value, byte for byte. One that notes cannot hold has the type application/octet-stream. " +
			"One that is JSON has the type application/json if Accept asks for that. " +
			"If the title of the entry is not the key, Todod-Note says so.",
		How:   web.Reads | web.SendsETag | web.SendsNote | web.SendsTTL | web.ReachesKeys,
		Words: getValueWords,
		Gives: web.StoredValue(exampleValue),
		Fails: []api.Code{api.CodeNotFound, api.CodeGone},
	}},
	{Method: http.MethodPut, Path: web.ValuePath, Serve: putValue, Params: []string{"ttl"}, About: web.About{
		ID: "putValue", Who: web.Writer, Does: "Store a value under a key",
		More: "The body is stored as it is, whatever its Content-Type. It may be empty, and has at most 512 KiB.\n\n" +
			"Up to 16 KiB of UTF-8 without control characters other than tabs and line ends become the notes of the entry with the key. " +
			"For any other value, the notes only describe it. A new entry gets the key as its title. Other fields stay. " +
			"A missing entry is created, with its list if needed, and the answer is then 201.\n\n" +
			"A text that describes such a value never replaces stored bytes. The key's own description leaves them alone, " +
			"and another one is refused with the reason only_a_description.\n\n" +
			"With ttl, the key is deleted permanently once that time has passed without a change. It never ends early. " +
			"It can end late, because only running time counts, and each new leader starts a lifetime of up to an hour again. " +
			"Such a put always gives a new ETag, and a put without ttl makes the key permanent. " +
			"A key that names a to-do refuses ttl with the reason not_a_value.\n\n" +
			"If-Match and If-None-Match work as in putKey. A Content-Range of a part is refused.",
		How: web.Writes | web.SendsETag | web.Upserts, Words: putValueWords, Body: web.TextOrBytes(exampleValue),
	}},
	{Method: http.MethodDelete, Path: web.ValuePath, Serve: todos.DeleteEntry, Params: web.DropParams, About: web.About{
		ID: "deleteValue", Who: web.Writer, Does: "Delete a key with its value", More: "It is the same as deleteKey.",
		How: web.Writes | web.ChecksETag, Words: todos.KeyParamWords, Fails: []api.Code{api.CodeNotFound},
	}},
}

var Words = openapi.Words{
	"Value":             {Description: "A key with its value."},
	"Value.key":         {Description: "The uid of the entry.", MinLength: 1, MaxLength: todo.MaxUID},
	"Value.value":       {Description: "The notes of the entry. If bytes is set, they only describe the value.", MaxLength: todo.MaxNotes},
	"bytes":             {Description: "Of a value that is binary, or longer than 16 KiB. The notes then only describe it."},
	"Bytes":             {Description: "A value that notes cannot hold."},
	"Bytes.size":        {Type: web.Number, Description: "Its length in bytes."},
	"Bytes.sha256":      {Description: "Its SHA-256, in hexadecimal."},
	"Bytes.base64":      {Description: "The value in base64. Only a page of values and an export have it."},
	"Command.base64":    {Description: "In place of value: any bytes, at most 512 KiB, in base64 with padding."},
	"part":              {Description: "Only in the answer to a deletion of keys in parts."},
	"KeysPart":          {Description: "What one part of a deletion by prefix does."},
	"KeysPart.deleted":  {Description: "The keys that are deleted."},
	"KeysPart.trashed":  {Description: "Those that go to the trash despite purge, because they name to-dos."},
	"KeysPart.ended":    {Description: "Those that have a lifetime, and so are deleted permanently even without purge."},
	"KeysPart.kept":     {Description: "The keys that stay, because open work needs them."},
	"KeysPart.changed":  {Description: "The keys that stay, because they have changed after as_of."},
	"KeysPart.subtasks": {Description: "How many subtasks without the prefix are deleted too."},
	"KeysPart.bytes":    {Description: "The size of all that is deleted."},
	"KeysPart.more":     {Description: "Another part follows."},
	"KeysPart.after":    {Description: "The parameter after of the next part."},
	"Values.values":     {Description: "A page of values."},
	"ttl": {
		Type:        web.Number,
		Description: "The lifetime of a value in seconds, as it was put. A put without ttl removes it. Other edits keep it.",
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

var deleteValuesParams = []string{"prefix", "purge", "after", "as_of", "dry_run"}

var deleteValuesWords = openapi.Words{
	"prefix": {
		Description: "The text with which the keys begin. It is no pattern.",
		MinLength:   1, MaxLength: todo.MaxUID, Examples: []any{"gh-"},
	},
	"after":   {Description: "Delete one part. Send it empty, and then the after of each answer that has more.", Examples: []any{"gh-1"}},
	"dry_run": {Type: web.Truth, Description: "With true, change nothing, and tell what would be deleted."},
	"as_of":   {Type: web.Number, Description: "Keep the keys that have changed after this rev.", Examples: []any{42}},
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
