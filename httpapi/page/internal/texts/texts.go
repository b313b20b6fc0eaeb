// Package texts compiles the language files to JavaScript, and to types for the TypeScript compiler.
//
// A script of the page has no texts of its own. It reads a section with TEXTS("name"), and the node adds the sections that it names.
package texts

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"todod/server/languages"
)

var sectionCall = regexp.MustCompile(`\bTEXTS\("(\w+)"\)`)

// Fill returns a script with the sections that it reads, in one language.
func Fill(script, language string) string {
	var sections []*languages.Text
	for _, found := range sectionCall.FindAllStringSubmatch(script, -1) {
		if section := languages.In(language).Get(found[1]); section != nil && !slices.Contains(sections, section) {
			sections = append(sections, section)
		}
	}
	return fmt.Sprintf("{const %s;(()=>{%s\n})()}", constants(language, sections), script)
}

// Globals returns a statement that declares LANGUAGE, LANGUAGES and TEXTS with all sections. Tests put it before their bundles.
func Globals(language string) string {
	return "const " + constants(language, languages.In(language).Items) + ";"
}

// plural is a JavaScript function that takes a language and a type of plural rules. Its result chooses the form for a number.
const plural = `(l,type,r)=>(n,f)=>f[n]??f[(r??=new Intl.PluralRules(l,{type})).select(n)]??f.other`

func constants(language string, sections []*languages.Text) string {
	names := map[string]string{}
	for _, code := range languages.Codes() {
		names[code] = languages.In(code).Get("language").Get("name").Value
	}
	all := expression(&languages.Text{Kind: languages.Group, Items: sections})
	return fmt.Sprintf("LANGUAGE=%s,LANGUAGES=%s,TEXTS=((p,all=%s)=>name=>all[name])(%s)", literal(language), literal(names), all, plural)
}

// expression returns the JavaScript for a text. A message with parameters is a function of its only parameter, or of
// an object with all: "Hello {name}" gives a=>`Hello ${a}`.
func expression(t *languages.Text) string {
	switch {
	case t.Kind == languages.List:
		return "[" + join(t.Items, expression) + "]"
	case t.Kind == languages.Group:
		return "{" + join(t.Items, func(item *languages.Text) string { return key(item) + ":" + expression(item) }) + "}"
	case t.Kind == languages.Plural && len(t.Parameters) == 0: // a mistake of the translation
		return literal(t.Get("other").Value)
	case len(t.Parameters) == 0:
		return literal(t.Value)
	case t.Kind == languages.Plain:
		return "a=>" + template(t, t.Value)
	}
	// A plural has several forms. In the script, p(rules) returns s, which chooses the form for a number.
	rules := literal(t.Language)
	if t.Count() == "nth" { // a parameter of this name is a position: 1st, 2nd, 3rd
		rules += `,"ordinal"`
	}
	forms := join(t.Items, func(form *languages.Text) string { return key(form) + ":" + template(t, form.Value) })
	return fmt.Sprintf("(s=>a=>s(%s,{%s}))(p(%s))", argument(t, t.Count()), forms, rules)
}

func argument(message *languages.Text, name string) string {
	if len(message.Parameters) == 1 {
		return "a"
	}
	return "a." + name
}

var (
	escapes = strings.NewReplacer(`\`, `\\`, "`", "\\`", "$", `\$`, "<", `\x3c`)
	styles  = map[string]string{"number": ".toLocaleString(LANGUAGE)", "lower": ".toLowerCase()"}
)

// template returns the template literal for a form of a message.
func template(message *languages.Text, form string) string {
	return "`" + languages.Placeholder.ReplaceAllStringFunc(escapes.Replace(form), func(placeholder string) string {
		found := languages.Placeholder.FindStringSubmatch(placeholder)
		return "${" + argument(message, found[1]) + styles[found[2]] + "}"
	}) + "`"
}

// Declarations returns the TypeScript declarations of the constants that Fill adds.
func Declarations() string {
	return "// `make page` generates this file from server/languages/en.json.\n\n" +
		"type Sections = " + typeOf(languages.In(languages.English)) + ";\n\n" +
		"/** TEXTS returns a section of the language file. The name must be a string literal. */\n" +
		"declare function TEXTS<Name extends keyof Sections>(name: Name): Sections[Name];\n" +
		"/** The code of the page's language. */\ndeclare const LANGUAGE: string;\n" +
		"/** The name of each language, by its code. */\ndeclare const LANGUAGES: Record<string, string>;\n"
}

// typeOf returns the TypeScript type of a text: an array, an object, a string, or a function for a message with
// parameters. "Hello {name}" gives (_name: string | number) => string.
func typeOf(t *languages.Text) string {
	switch {
	case t.Kind == languages.List:
		return "(" + typeOf(t.Items[0]) + ")[]"
	case t.Kind == languages.Group:
		return "{" + join(t.Items, func(item *languages.Text) string { return "\n" + key(item) + ": " + typeOf(item) }) + "}"
	case len(t.Parameters) == 0:
		return "string"
	}
	parameters := join(t.Parameters, func(name string) string {
		if name == t.Count() { // the parameter that chooses the plural form
			return name + ": number"
		}
		return name + ": string | number"
	})
	if len(t.Parameters) == 1 {
		return "(_" + parameters + ") => string" // the name may be a reserved word
	}
	return "(values: {" + parameters + "}) => string"
}

var bareKey = regexp.MustCompile(`^([A-Za-z_]\w*|0|[1-9]\d*)$`)

func key(t *languages.Text) string {
	if bareKey.MatchString(t.Key) {
		return t.Key
	}
	return literal(t.Key)
}

func literal(v any) string {
	text, _ := json.Marshal(v) // encoding strings cannot fail
	return string(text)
}

func join[T any](items []T, format func(T) string) string {
	parts := make([]string, len(items))
	for i, item := range items {
		parts[i] = format(item)
	}
	return strings.Join(parts, ",")
}
