package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Synonyms are replaced on the command line before it is parsed. So they work in scripts, and the environment cannot set them.

// commandSynonyms maps a first word to the words that it stands for.
var commandSynonyms = spread(map[string][]string{
	"today":              {"filter", "open & due<=today"},
	"tomorrow":           {"filter", "open & tomorrow"},
	"week upcoming":      {"filter", "open & due<today+7"},
	"overdue":            {"filter", "overdue"},
	"completed":          {"filter", "done"},
	"next pending":       {"filter", "open"},
	"all":                {"ls", "--all"},
	"note":               {"comment"},
	"do complete finish": {"done"},
	"modify mod rename":  {"edit"},
	"delete del remove":  {"rm"},
	"move":               {"mv"},
	"info information":   {"show"},
	"find":               {"search"},
	"projects":           {"lists"},
})

// flagSynonym returns the name of the flag that a name stands for in a command.
func flagSynonym(cmd *cobra.Command, name string) string {
	switch {
	case name == "due" && (cmd.Name() == "add" || cmd.Name() == "edit") && cmd.Flag("date") != nil:
		return "date"
	case name == "key" && cmd.Flag(idempotencyFlag) != nil:
		return idempotencyFlag
	}
	return name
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
		if args[i] == "--json" && (len(words) == 0 || i < words[0]) { // it would hide the command from cobra
			args[i] = "--output=json"
		}
	}
	if len(words) == 0 {
		return args
	}
	at := words[0]
	if meant := commandSynonyms[args[at]]; meant != nil {
		args = slices.Replace(args, at, at+1, meant...)
	}
	cmd, _, err := root.Find(args)
	if err != nil {
		return args
	}
	if ls, _, _ := root.Find([]string{"ls"}); args[at] == "list" && meansLs(cmd, ls, args, listsAll) {
		args[at], cmd = "ls", ls
	}

	flags, _ = scanArgs(cmd, args)
	for _, i := range flags {
		if args[i] == "--json" {
			args[i] = "--output=json"
		} else if long, ok := strings.CutPrefix(args[i], "--"); ok {
			name, _, _ := strings.Cut(long, "=")
			args[i] = "--" + flagSynonym(cmd, name) + long[len(name):]
		}
	}
	return args
}

// meansLs reports whether a line of 'todo list' has a flag that only ls has, or names no list where ls needs none.
func meansLs(list, ls *cobra.Command, args []string, listsAll bool) bool {
	flags, words := scanArgs(list, args)
	listsAll = listsAll && len(words) == 1 && !slices.Contains(args, "--")
	for _, i := range flags {
		own, other := flagOf(list, args[i]), flagOf(ls, args[i])
		if own == nil && other != nil {
			return true
		}
		if args[i] != "--json" && (other == nil || other.Name == "list") {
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
	if strings.Contains(arg, "=") || arg == "--json" || arg == "--help" || arg == "-h" {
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
	if long, ok := strings.CutPrefix(arg, "--"); ok {
		name, _, _ := strings.Cut(long, "=")
		return cmd.Flag(flagSynonym(cmd, name))
	}
	if f := cmd.Flags().ShorthandLookup(arg[1:2]); f != nil {
		return f
	}
	return cmd.Root().PersistentFlags().ShorthandLookup(arg[1:2])
}
