package main

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"todod/httpapi/api"
)

// Synonyms are replaced on the command line before it is parsed. So they work in scripts, and the environment cannot set them.

// flagSynonym returns the flag that an argument stands for in a command, or else the argument.
func flagSynonym(cmd *cobra.Command, arg string) string {
	name, value, hasValue := strings.Cut(arg, "=")
	meant := flagSynonyms[strings.TrimPrefix(cmd.CommandPath(), "todo ")][name]
	if name == "--key" && cmd.Flag(idempotencyFlag) != nil {
		meant = "--" + idempotencyFlag
	}
	switch {
	case arg == "--json":
		return "--output=json"
	case meant == "", hasValue && strings.Contains(meant, "="):
		return arg
	case hasValue:
		return meant + "=" + value
	}
	return meant
}

// replaceSynonyms returns a command line without synonyms. listsAll is true if 'todo ls' without a list shows all lists.
func replaceSynonyms(root *cobra.Command, args []string, listsAll bool) []string {
	if n := len(args); n > 2 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) { // the last word is incomplete
		return slices.Concat(args[:1], replaceSynonyms(root, args[1:n-1], false), args[n-1:])
	}
	if len(args) == 2 && args[0] == "help" && commandSynonyms[args[1]] != nil {
		return []string{"help", commandSynonyms[args[1]][0]}
	}

	args = slices.Clone(args)
	flags, words := scanArgs(root, args)
	for _, i := range flags {
		beforeCommand := len(words) == 0 || i < words[0]
		if args[i] == "--json" && beforeCommand { // it would hide the command from cobra
			args[i] = "--output=json"
		}
	}
	if len(words) == 0 {
		return args
	}
	at := words[0]
	args = slices.Concat(args[:at], replaceCommand(root, args[at:]))
	cmd, _, err := root.Find(args)
	if err != nil {
		return args
	}
	if ls, _, _ := root.Find([]string{"ls"}); args[at] == "list" && meansLs(cmd, ls, args, listsAll) {
		args[at] = "ls"
		cmd = ls
	}

	return replaceFlags(cmd, args)
}

// replaceFlags replaces the synonyms among the flags of a command.
func replaceFlags(cmd *cobra.Command, args []string) []string {
	flags, _ := scanArgs(cmd, args)
	for _, i := range slices.Backward(flags) {
		meant := flagSynonym(cmd, args[i])
		if value, ok := strings.CutPrefix(meant, asLastWord+"="); ok && !strings.HasPrefix(value, "-") {
			args = append(slices.Delete(args, i, i+1), value)
		} else if meant == asLastWord && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") {
			value := args[i+1]
			args = append(slices.Delete(args, i, i+2), value)
		} else if !strings.HasPrefix(meant, asLastWord) {
			args[i] = meant
		}
	}
	return args
}

// replaceCommand returns a line that begins with a command, for one that begins with a synonym, ids or a filter.
// Words are rearranged only up to the first flag, and never in a line that has --purge, --all or --filter.
func replaceCommand(root *cobra.Command, line []string) []string {
	if _, _, err := root.Find(line[:1]); err == nil {
		return line
	}
	end := slices.IndexFunc(line, func(arg string) bool { return strings.HasPrefix(arg, "-") })
	if end < 0 {
		end = len(line)
	}
	words, flags := line[:end], line[end:]
	if len(words) == 0 {
		return line
	}
	if slices.ContainsFunc(flags, sweepingFlag.MatchString) {
		if meant := commandSynonyms[words[0]]; meant != nil && !slices.Contains(meant, lastValue) {
			return slices.Concat(meant, line[1:])
		}
		return line
	}

	if looksLikeFilter(words[0]) && !isKey(words[0]) {
		list, filter, ok := filterOf(words)
		if !ok {
			return line
		}
		if list != "" {
			flags = slices.Concat([]string{"--list=" + list}, flags)
		}
		return slices.Concat([]string{"filter", cmp.Or(filter, "open")}, flags)
	}
	words = verbFirst(words)
	meant, n := synonymAt(words)
	rest := words[n:]
	if i := slices.Index(meant, lastValue); i >= 0 {
		// The synonym stands for a command and a flag, whose value is among the remaining words.
		command, valueFlag := meant[:i-1], meant[i-1]
		return slices.Concat(command, withValue(root, rest, valueFlag, flags))
	}
	return slices.Concat(meant, rest, flags)
}

// sweepingFlag matches the flags with which a command changes many to-dos, or destroys one.
var sweepingFlag = regexp.MustCompile(`^(--(purge|all|filter)(=|$)|-[yn]*f)`)

// synonymAt returns the row for the longest phrase with which words begin, and the length of that phrase.
func synonymAt(words []string) (meant []string, n int) {
	if meant := commandSynonyms[strings.Join(words, "_")+"."]; meant != nil {
		return meant, len(words)
	}
	for n := min(len(words), maxPhrase); n > 0; n-- {
		if meant := commandSynonyms[strings.Join(words[:n], "_")]; meant != nil {
			return meant, n
		}
	}
	return nil, 0
}

// maxPhrase is the number of words in the longest phrase of commandSynonyms.
const maxPhrase = 3

// verbFirst moves a verb before the ids that precede it, as in "1 2 done". Ids alone are shown.
func verbFirst(words []string) []string {
	n := countRefs(words)
	if n == 0 {
		return words
	}
	if n == len(words) {
		return slices.Concat([]string{"show"}, words)
	}
	name := words[n]
	if meant := commandSynonyms[name]; meant != nil {
		name = meant[0]
	}
	if _, isVerb := verbs[name]; !isVerb {
		return words
	}
	return slices.Concat(words[n:n+1], words[:n], words[n+1:])
}

// typedWords annotates the flag that a synonym such as tag stands for. It holds the words of the line, WHICH included.
const typedWords = "typed words"

// withValue returns the arguments of 'todo edit' for a synonym: WHICH, the flag with its value, and the other flags.
// It splits the words as a script's. For a person, whichBeforeValue splits them again.
func withValue(root *cobra.Command, words []string, flag string, others []string) []string {
	if len(words) < 2 {
		return slices.Concat(words, others, []string{flag}) // the parser says that the value is missing
	}
	if !slices.ContainsFunc(others, func(other string) bool { return strings.HasPrefix(other, flag) }) {
		edit, _, _ := root.Find([]string{"edit"})
		_ = edit.Flags().SetAnnotation(flag[len("--"):], typedWords, words)
	}
	n := beforeExactValue(words)
	return slices.Concat(words[:n], []string{flag + "=" + flagValue(flag, words[n:])}, others)
}

// flagValue joins the WORDS of a synonym to the value of its flag.
func flagValue(flag string, words []string) string {
	if isFiller(words[0]) && len(words) > 1 {
		words = words[1:]
	}
	if !strings.HasSuffix(flag, "-tag") {
		return strings.Join(words, " ")
	}
	var tags []string
	for _, word := range words {
		tags = append(tags, strings.TrimLeft(word, "+@"))
	}
	return strings.Join(tags, ",")
}

// whichBeforeValue finds the to-dos of a person's line with a synonym such as tag, and sets its flag to the WORDS.
// For any other line of 'todo edit' it returns the zero value.
func (a *app) whichBeforeValue(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) (t target, err error) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		words := f.Annotations[typedWords]
		if !a.looseNames || words == nil || len(args) != beforeExactValue(words) { // more arguments may follow the flags
			return
		}
		r := &resolver{a, verbs["edit"], ctx, c, cmd}
		r.words = valueWords
		if t, err = r.resolve(words); err != nil {
			return
		}
		if many, ok := f.Value.(pflag.SliceValue); ok {
			_ = many.Replace(nil)
		}
		err = f.Value.Set(flagValue(f.Name, t.words))
		t.words = nil
	})
	return t, err
}

// meansLs reports whether a line of 'todo list' has a flag that only ls has, or names no list where ls needs none.
func meansLs(list, ls *cobra.Command, args []string, listsAll bool) bool {
	flags, words := scanArgs(list, args)
	listsAll = listsAll && len(words) == 1 && !slices.Contains(args, "--")
	for _, i := range flags {
		own := flagOf(list, args[i])
		other := flagOf(ls, args[i])
		if own == nil && other != nil {
			return true
		}
		needsOneList := other == nil || other.Name == "list" // a flag that ls lacks, or --list
		if args[i] != "--json" && needsOneList {
			listsAll = false
		}
	}
	return listsAll
}

// scanArgs returns the positions of the flags and of the other words before "--". It skips the values of flags.
func scanArgs(cmd *cobra.Command, args []string) (flags, words []int) {
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		if len(args[i]) < 2 || args[i][0] != '-' {
			words = append(words, i)
			continue
		}
		flags = append(flags, i)
		if takesNextArg(cmd, args[i]) {
			i++
		}
	}
	return flags, words
}

// takesNextArg reports whether a flag is followed by its value. As in cobra, an unknown flag is.
func takesNextArg(cmd *cobra.Command, arg string) bool {
	arg = flagSynonym(cmd, arg)
	if strings.HasPrefix(arg, asLastWord) {
		return arg == asLastWord
	}
	if strings.Contains(arg, "=") || arg == "--help" || arg == "-h" {
		return false
	}
	f := flagOf(cmd, arg)
	switch {
	case strings.HasPrefix(arg, "--") || len(arg) == 2:
		return f == nil || f.NoOptDefVal == ""
	case f != nil && f.NoOptDefVal != "": // as in -yl home
		return takesNextArg(cmd, "-"+arg[2:])
	}
	return false
}

// flagOf returns the flag with which an argument begins, or nil.
func flagOf(cmd *cobra.Command, arg string) *pflag.Flag {
	arg = flagSynonym(cmd, arg)
	if long, ok := strings.CutPrefix(arg, "--"); ok {
		name, _, _ := strings.Cut(long, "=")
		return cmd.Flag(name)
	}
	if f := cmd.Flags().ShorthandLookup(arg[1:2]); f != nil {
		return f
	}
	return cmd.Root().PersistentFlags().ShorthandLookup(arg[1:2])
}
