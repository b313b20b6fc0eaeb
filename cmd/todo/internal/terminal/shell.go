package terminal

import (
	"os/exec"
	"regexp"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
)

// Shell returns a command that runs a user-configured program at the terminal. program may include arguments, which
// splitWords reads. Run it with cli.RunInForeground.
func Shell(cmd *cobra.Command, program string, args ...string) *exec.Cmd {
	words := append(splitWords(program), args...)
	p := exec.Command(words[0], words[1:]...) // without the context: the program handles Ctrl-C itself
	p.Stdin, p.Stdout, p.Stderr = cmd.InOrStdin(), cmd.OutOrStdout(), cli.Raw(cmd.ErrOrStderr())
	return p
}

// word matches a quoted word, which may follow an option's name and "=", or else a plain word.
var word = regexp.MustCompile(`(-[^\s'"]*=)?('[^']*'|"[^"]*")(?:\s|$)|(\S+)`)

// splitWords splits a command line at spaces. Quotes around a whole word, or around the value of --option=, keep it
// together. Other quotes and backslashes are ordinary characters, as in /home/o'neil/ed or C:\bin\vim.exe.
func splitWords(line string) (words []string) {
	for _, match := range word.FindAllStringSubmatch(line, -1) {
		option, quoted, plain := match[1], match[2], match[3]
		if quoted == "" {
			words = append(words, plain)
		} else {
			words = append(words, option+quoted[1:len(quoted)-1])
		}
	}
	return words
}
