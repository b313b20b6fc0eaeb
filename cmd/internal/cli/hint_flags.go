package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"todod/httpapi/api"
)

// NodeFlags returns the flags that lead a line such as "todo undo" to the node of the running command, cmd. They are
// those of the user's --server, --socket, --data and --id that the line accepts. Each flag begins with a space.
func NodeFlags(cmd *cobra.Command, line string) string {
	flags := ""
	for _, name := range acceptedFlags(cmd.Root(), line) {
		if value := repeatedValue(cmd, name); value != "" {
			flags += " --" + name + " " + Safe(EscapeWord(value))
		}
	}
	return flags
}

// commandOf returns the program and the command of a line, such as "todod" and "remove" for "sudo todod remove n3".
func commandOf(line string) (program, name string) {
	program, args, _ := strings.Cut(strings.TrimPrefix(line, "sudo "), " ")
	name, _, _ = strings.Cut(args, " ")
	return program, name
}

// remoteAdminCommands are the commands of todod that a node advises to users of todo, and that work with --server.
var remoteAdminCommands = []string{"backup", "join", "members", "remove", "settings", "status", "user"}

// acceptedFlags returns the names of the flags with which a suggested command line can be pointed at a node. For "todod
// reset" they are data and id. root is the running program.
func acceptedFlags(root *cobra.Command, line string) []string {
	program, name := commandOf(line)
	switch {
	case name == "config": // it asks no node
		return nil
	case name == "setup": // a node refuses it through --server
		return []string{"socket"}
	case program == "todo":
		return []string{"server"}
	case program != root.Name() && slices.Contains(remoteAdminCommands, name): // todo suggests a command of todod
		return []string{"server"}
	}

	_, args, _ := strings.Cut(line, program)
	advised, _, err := root.Find(strings.Fields(args))
	switch {
	case err != nil:
		return nil
	case advised.Flag("data") != nil: // the command works on a node's folder
		return []string{"data", "id"}
	case advised.Flag("socket") != nil: // an admin command for a running node
		return []string{"server", "socket"}
	}
	return nil
}

// repeatedValue returns the value that hints give to a flag, or "" if they leave the flag out.
func repeatedValue(cmd *cobra.Command, name string) string {
	if !isRepeated(cmd, name) {
		if name == "socket" {
			return cmd.Annotations[folderSocket]
		}
		return ""
	}

	value := cmd.Flag(name).Value
	if servers, ok := value.(pflag.SliceValue); ok {
		return withoutSecrets(servers.GetSlice())
	}
	return value.String()
}

// isRepeated reports whether hints repeat a flag of cmd. The next command usually has the same environment, so only the
// command line counts. A node that starts, joins or is repaired often has an environment of its own, which counts too.
func isRepeated(cmd *cobra.Command, name string) bool {
	switch {
	case Typed(cmd, name):
		return true
	case name == "socket" && Typed(cmd, "server"), name == "server" && Typed(cmd, "socket"): // the command line wins
		return false
	}
	return actsOutsideCluster(cmd) && cmd.Flags().Changed(name)
}

// actsOutsideCluster reports whether cmd acts on a node that joins, or on a data folder.
func actsOutsideCluster(cmd *cobra.Command) bool {
	return cmd.Name() == "join" || cmd.Flag("data") != nil
}

// withoutSecrets returns the value of --server without the fragments of pasted links. It returns "" if an address is
// invalid, as one with a password is.
func withoutSecrets(servers []string) string {
	if _, err := api.NewClient(servers, api.Options{}); err != nil {
		return ""
	}
	addrs := make([]string, len(servers))
	for i, server := range servers {
		addrs[i], _, _ = strings.Cut(server, "#")
	}
	return strings.Join(addrs, ",")
}

// folderSocket is the annotation of a command in which SetFolderSocket stores its path.
const folderSocket = "socket of the data folder"

// SetFolderSocket sets the --socket for the hints of a command that knows its node by --data and --id.
func SetFolderSocket(cmd *cobra.Command, path string) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[folderSocket] = path
}

var shellSpecial = regexp.MustCompile(`[^\pL\pN_./:,+@=-]`)

// EscapeWord escapes a word for a shell. It uses backslashes, because an advised line stands in quotes.
func EscapeWord(word string) string { return shellSpecial.ReplaceAllString(word, `\$0`) }
