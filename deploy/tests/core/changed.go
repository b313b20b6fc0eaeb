package main

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// recent is how long before the last commit a change still counts as just made.
const recent = 12 * time.Hour

// test is a test function, such as TestRandomLogs_Slow in ./fsm.
type test struct{ pkg, name string }

// sources has the source of each test function.
type sources map[test]string

// testFunc matches a formatted test function, which has one line or ends with a brace in the first column.
var testFunc = regexp.MustCompile(`(?m)^func (Test\w+)\(\w+ \*testing\.T\) (?:\{.*\}$|(?s:.*?)^\}$)`)

// add records the test functions of a file.
func (s sources) add(file string, content []byte) {
	for _, m := range testFunc.FindAllSubmatch(content, -1) {
		s[test{"./" + path.Dir(file), string(m[1])}] += string(m[0]) // files for different systems may share a name
	}
}

// changedTests returns the present tests that are new or have just changed. A move to another file of the package is no change.
func changedTests(present sources) (changed []test, err error) {
	base, err := baseCommit()
	if err != nil {
		return nil, err
	}
	earlier, err := testsAt(base)
	if err != nil {
		return nil, err
	}

	for t, source := range present {
		if source != earlier[t] {
			changed = append(changed, t)
		}
	}
	return changed, nil
}

// baseCommit returns the newest commit that is not recent.
func baseCommit() (string, error) {
	printed, err := git("log", "-1", "--no-show-signature", "--format=%ct")
	if err != nil {
		return "", err
	}
	committedAt, err := strconv.ParseInt(string(bytes.TrimSpace(printed)), 10, 64)
	if err != nil {
		return "", fmt.Errorf("read the time of the last commit: %w", err)
	}

	before := time.Unix(committedAt, 0).Add(-recent).UTC().Format(time.RFC3339)
	printed, err = git("rev-list", "-1", "--first-parent", "--before="+before, "HEAD")
	if err != nil {
		return "", err
	}
	if len(printed) == 0 {
		return "", errors.New("this clone lacks the history that shows which tests have changed: run 'git fetch --unshallow'")
	}
	return string(bytes.TrimSpace(printed)), nil
}

// presentTests reads the tests of the working tree, whether or not they are committed.
func presentTests() (sources, error) {
	files, err := git("ls-files", "-z", "--cached", "--others", "--exclude-standard", "--deduplicate", "*_test.go")
	if err != nil {
		return nil, err
	}

	tests := sources{}
	for file := range strings.FieldsFuncSeq(string(files), func(r rune) bool { return r == 0 }) {
		content, err := os.ReadFile(file)
		if err != nil && !errors.Is(err, os.ErrNotExist) { // git lists a deleted file until its deletion is staged
			return nil, err
		}
		tests.add(file, content)
	}
	return tests, nil
}

// testsAt reads the tests of a commit.
func testsAt(commit string) (sources, error) {
	archive, err := git("archive", commit, "*_test.go")
	if err != nil {
		return nil, err
	}

	tests := sources{}
	files := tar.NewReader(bytes.NewReader(archive))
	for {
		file, err := files.Next()
		if errors.Is(err, io.EOF) {
			return tests, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read the tests of %s: %w", commit, err)
		}
		content, err := io.ReadAll(files)
		if err != nil {
			return nil, fmt.Errorf("read %s of %s: %w", file.Name, commit, err)
		}
		tests.add(file.Name, content)
	}
}

// git runs git, and returns its output. Its messages go to standard error.
func git(args ...string) ([]byte, error) {
	cmd := exec.Command("git", args...)
	cmd.Stderr = os.Stderr
	printed, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("git %s: %w", args[0], err)
	}
	return printed, nil
}
