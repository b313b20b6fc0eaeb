package backups

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
	"unicode"

	"todod/server/nodeerr"
)

const (
	// stopGrace is how long an interrupted program may clean up before it is killed.
	stopGrace = 3 * time.Second
	// maxOutput is how many bytes at the end of its output are kept.
	maxOutput = 16 << 10

	warningMark = "todod-warning:"
)

// warning is the result of a program that made the copy, and failed at something else.
type warning string

func (w warning) Error() string { return string(w) }

var (
	// ownVariable matches the variables that a program does not inherit. Those of the node may hold a join token.
	ownVariable    = regexp.MustCompile(`^(TODOD_|NOTIFY_SOCKET=|WATCHDOG_)`)
	secretVariable = regexp.MustCompile(`(?s)^\w*(?:PASSWORD|PASS|SECRET|TOKEN|KEY|SAS)=(.{4,})$`)
	urlPassword    = regexp.MustCompile(`://[^/\s]*@`)
)

// Command returns a Config.Copy that runs a program with dir as its only argument, or nil if program is "". The program finds
// the IDs in TODOD_CLUSTER_ID and TODOD_NODE_ID. The error of a failed run is the last line of its output, without secrets.
// A run that succeeds may begin its last line with "todod-warning:". The result is then an error that the Schedule counts as a good copy.
func Command(program, dir, node string) func(ctx context.Context, cluster string) error {
	if program == "" {
		return nil
	}
	return func(ctx context.Context, cluster string) error {
		var out tail
		cmd := exec.CommandContext(ctx, program, dir)
		cmd.Env = append(slices.DeleteFunc(os.Environ(), ownVariable.MatchString), "TODOD_CLUSTER_ID="+cluster, "TODOD_NODE_ID="+node)
		cmd.Stdout, cmd.Stderr = &out, &out
		// Signals go to a process group, so that they reach the children of a script. restic removes its lock on SIGINT.
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
		cmd.WaitDelay = stopGrace

		if err := cmd.Start(); err != nil {
			return fmt.Errorf("%s cannot be started: %w", program, nodeerr.Cause(err))
		}
		err := cmd.Wait()
		if ctx.Err() != nil {
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // fails if all have exited
		}

		line := lastLine(withoutSecrets(string(out), os.Environ()))
		if err == nil || errors.Is(err, exec.ErrWaitDelay) { // a child, such as a shared ssh connection, keeps the output open
			if text, marked := strings.CutPrefix(line, warningMark); marked {
				return warning(strings.TrimSpace(text))
			}
			return nil
		}
		if line != "" {
			return errors.New(line)
		}
		return fmt.Errorf("%s: %w", program, err)
	}
}

// tail is a writer that keeps the last maxOutput bytes.
type tail []byte

func (t *tail) Write(b []byte) (int, error) {
	*t = append(*t, b...)
	*t = (*t)[max(0, len(*t)-maxOutput):]
	return len(b), nil
}

// withoutSecrets hides the passwords of URLs, and the values of variables that are named like secrets.
func withoutSecrets(text string, env []string) string {
	for _, v := range env {
		if m := secretVariable.FindStringSubmatch(v); m != nil {
			text = strings.ReplaceAll(text, m[1], "***")
		}
	}
	return urlPassword.ReplaceAllString(text, "://***@")
}

// lastLine returns the last line that is not blank, with spaces for control characters.
func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return strings.Join(strings.FieldsFunc(text[strings.LastIndexAny(text, "\r\n")+1:], unicode.IsControl), " ")
}
