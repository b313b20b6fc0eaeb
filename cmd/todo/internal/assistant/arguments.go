package assistant

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/google/jsonschema-go/jsonschema"
)

// plainSchema returns the schema of a tool's input, with one type for each argument. Some clients refuse a list of types.
func plainSchema[In any]() (*jsonschema.Resolved, error) {
	schema, err := jsonschema.For[In](nil)
	if err != nil {
		return nil, err
	}
	for _, argument := range schema.Properties {
		if types := slices.DeleteFunc(argument.Types, func(t string) bool { return t == "null" }); len(types) == 1 {
			argument.Type, argument.Types = types[0], nil
		}
	}
	return schema.Resolve(nil)
}

// readArguments validates the arguments of a tool call, and decodes them into in. It is lenient with models: null counts
// as absent, and a number, a flag or a list may arrive as a string. If in has the method sent, that method gets all
// arguments, even those that count as absent.
func readArguments(raw json.RawMessage, schema *jsonschema.Resolved, in any) error {
	var sent map[string]any
	if len(raw) > 0 {
		if err := json.Unmarshal(raw, &sent); err != nil {
			return fmt.Errorf("the arguments must be a JSON object: %w", err)
		}
	}

	given := map[string]any{}
	for name, value := range sent {
		if text, ok := value.(string); ok && schema.Schema().Properties[name] != nil {
			value = fromString(text, schema.Schema().Properties[name].Type)
		}
		if value != nil {
			given[name] = value
		}
	}

	if err := schema.Validate(given); err != nil {
		return fmt.Errorf(`validating "arguments": %w`, err)
	}

	if listener, ok := in.(interface{ sent(map[string]any) }); ok {
		listener.sent(sent)
	}
	raw, _ = json.Marshal(given) // it was JSON
	return json.Unmarshal(raw, in)
}

// fromString converts a string to an argument of the JSON type typ: "3" gives the number 3, and "a, b" an array of
// two strings. A blank string gives nil, unless the argument is a string.
func fromString(text, typ string) (value any) {
	switch trimmed := strings.TrimSpace(text); {
	case typ == "string":
		return text
	case trimmed == "":
		return nil
	case typ == "array" && trimmed[0] != '[' && trimmed != "null":
		var items []any
		for item := range strings.SplitSeq(trimmed, ",") {
			items = append(items, strings.TrimSpace(item))
		}
		return items
	case json.Unmarshal([]byte(trimmed), &value) != nil:
		return text // the schema refuses it
	}
	return value
}
