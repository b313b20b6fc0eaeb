// Package languages has every text that todod shows in several languages. A language is one file, CODE.json.
// README.md describes the files. All functions and methods may be called concurrently, and their results must not be changed.
package languages

import (
	"embed"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
)

//go:embed *.json
var files embed.FS

// English is the code of the language that has every text. It stands in for a missing text or language.
const English = "en"

// Codes returns the codes of all languages, sorted.
func Codes() []string { return codes() }

var codes = sync.OnceValue(func() []string {
	names, _ := fs.Glob(files, "*.json") // the pattern is valid
	for i, name := range names {
		names[i] = strings.TrimSuffix(name, ".json")
	}
	return names
})

// Match returns the first language of an Accept-Language header that has a file, or else English. It ignores regions.
func Match(accepted string) string {
	for tag := range strings.SplitSeq(accepted, ",") {
		tag, _, _ = strings.Cut(tag, ";")
		code, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(tag)), "-")
		if slices.Contains(Codes(), code) {
			return code
		}
	}
	return English
}

// In returns the sections of a language. English fills its gaps, and stands in for an unknown code.
func In(code string) *Text {
	if sections, ok := all()[code]; ok {
		return sections
	}
	return all()[English]
}

var all = sync.OnceValue(func() map[string]*Text {
	byCode, english := map[string]*Text{}, read(English)
	for _, code := range Codes() {
		byCode[code] = translate(english, read(code), code)
	}
	return byCode
})

// read parses a file. The files are part of the program, so a bad one is a bug.
func read(code string) *Text {
	data, _ := files.ReadFile(code + ".json") // a missing file is empty, which parse refuses
	sections, err := parse(data)
	if err != nil {
		panic(fmt.Sprintf("server/languages/%s.json: %v", code, err))
	}
	return sections
}

// translate returns a copy of translation, whose language is code, with the keys of english in their order. English
// replaces each part that is nil or has the wrong shape.
func translate(english, translation *Text, code string) *Text {
	if translation == nil || translation.isMessage() != english.isMessage() {
		translation, code = english, English
	}
	out := *translation
	out.Key = english.Key
	out.Language = code
	if english.isMessage() {
		out.Parameters = english.placeholders()
		return &out
	}
	out.Kind = english.Kind
	out.Items = nil
	for _, item := range english.Items {
		out.Items = append(out.Items, translate(item, translation.Get(item.Key), code))
	}
	return &out
}
