package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/creack/pty"

	"todod/deploy/need"
)

func TestBackupsStayOffTerminals(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Todod-Index", "1")
		_, _ = io.WriteString(w, "binary\x00\n")
	}))
	defer node.Close()

	for _, line := range []string{"backup -", "backup TERMINAL", "restore - --yes", "restore TERMINAL", "verify -", "verify TERMINAL"} {
		screen, terminal, err := pty.Open()
		if err != nil {
			need.Skip(t, need.Other("a pseudo-terminal", "mount /dev/pts"), err)
		}
		args := strings.Fields(strings.Replace(line, "TERMINAL", terminal.Name(), 1))
		env := map[string]string{"TODOD_SERVER": node.URL}

		var stderr strings.Builder
		code := run(t.Context(), args, terminal, terminal, &stderr, func(name string) string { return env[name] })
		terminal.Close()
		shown, _ := io.ReadAll(screen) // ends with an error, because the other side is closed
		screen.Close()
		if code != 2 || !strings.Contains(stderr.String(), "leave out -t") || len(shown) > 0 {
			t.Errorf("%s: exit code %d, the terminal shows %q: %s", line, code, shown, &stderr)
		}
	}
}
