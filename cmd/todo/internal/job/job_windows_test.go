package job

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"
)

// The test's program plays three roles. A holder runs a command as a job, and a command starts a child. The child stays
// connected to the test for as long as it lives, and echoes what it receives. A command ends with its standard input.
func TestMain(m *testing.M) {
	switch os.Getenv("ROLE") {
	case "holder":
		_, _ = Job{Cmd: inRole("command", os.Getenv("ADDRESS"), os.Stdin)}.Run(context.Background())
	case "command":
		_ = inRole("child", os.Getenv("ADDRESS"), nil).Start() // the test notices a failure
		_, _ = io.Copy(io.Discard, os.Stdin)
	case "child":
		if conn, err := net.Dial("tcp", os.Getenv("ADDRESS")); err == nil {
			_, _ = io.Copy(conn, conn)
		}
	default:
		m.Run()
	}
}

func inRole(role, address string, stdin io.Reader) *exec.Cmd {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), "ROLE="+role, "ADDRESS="+address)
	cmd.Stdin = stdin
	return cmd
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestChildrenEndWithTheLock(t *testing.T) {
	for _, end := range []string{"a lost lock", "a killed holder", "Ctrl-C", "a normal exit"} {
		t.Run(end, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			must(t, err)
			defer listener.Close()
			stdin, input, err := os.Pipe()
			must(t, err)
			defer stdin.Close()
			defer input.Close()

			ctx, loseLock := context.WithCancel(t.Context())
			defer loseLock()
			signals := make(chan os.Signal, 1)
			holder := inRole("holder", listener.Addr().String(), stdin)
			ended := make(chan error, 1)
			if end == "a killed holder" {
				must(t, holder.Start())
				go func() { ended <- holder.Wait() }()
			} else {
				go func() {
					_, err := Job{Cmd: inRole("command", listener.Addr().String(), stdin), Signals: signals}.Run(ctx)
					ended <- err
				}()
			}
			child, err := listener.Accept()
			must(t, err)
			defer child.Close()

			switch end {
			case "a lost lock":
				loseLock()
			case "a killed holder":
				must(t, holder.Process.Kill())
			case "Ctrl-C":
				signals <- os.Interrupt
				input.Close()
			default:
				input.Close()
			}
			<-ended

			must(t, child.SetDeadline(time.Now().Add(10*time.Second)))
			if end == "a normal exit" {
				_, _ = child.Write([]byte{1}) // the read fails too
				_, err = child.Read(make([]byte, 1))
				must(t, err)
			} else if _, err = child.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
				t.Error("the command's child lives on, want it to end")
			}
		})
	}
}
