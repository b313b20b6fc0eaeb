package deploy_test

import (
	"encoding/json"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"todod/deploy/need"
)

// restServer offers a repository by restic's REST protocol, and answers 403 to each GET whose path ends in refused.
type restServer struct {
	repository string
	refused    atomic.Value
}

// serve makes restic reach the storage through a restServer.
func (s *storage) serve() *restServer {
	rest := &restServer{repository: s.repository}
	rest.refused.Store("nothing")
	server := httptest.NewServer(rest)
	s.t.Cleanup(server.Close)
	s.env = append(s.env, "RESTIC_REPOSITORY=rest:"+server.URL+"/")
	return rest
}

func (s *restServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	kind, name := filepath.Split(r.URL.Path)
	path := filepath.Join(s.repository, kind, name)
	if kind == "/data/" && name != "" {
		path = filepath.Join(s.repository, kind, name[:2], name)
	}

	var err error
	switch {
	case r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, s.refused.Load().(string)):
		w.WriteHeader(http.StatusForbidden)
	case name == "":
		w.Header().Set("Content-Type", "application/vnd.x.restic.rest.v2")
		err = json.NewEncoder(w).Encode(filesBelow(path))
	case r.Method == http.MethodPost:
		err = storeFile(path, r.Body)
	case r.Method == http.MethodDelete:
		err = os.Remove(path)
	default:
		http.ServeFile(w, r, path)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func storeFile(path string, from io.Reader) error {
	content, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o600)
}

type storedFile struct {
	Name string `json:"name"`
	Size int64  `json:"size"`
}

// filesBelow lists the files in a folder and its subfolders. A missing folder has none.
func filesBelow(dir string) []storedFile {
	files := []storedFile{}
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			files = append(files, storedFile{info.Name(), info.Size()})
		}
		return nil
	})
	return files
}

// impatient ends a check at its first failed download, with restic's last words. restic itself would try for a minute or more.
const impatient = `INSTEAD="$REAL" "$@" --no-lock 2>&1 | sed -E '/^(Load|List)\(|^Fatal/q1' && exit
	echo "Fatal: repository contains errors"; exit 1`

func TestResticFailedDownloadIsNoDamage_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	s := newStorage(t)
	rest := s.serve()
	s.run(copyLine, 0, "^$")
	pack, _ := s.largestPack()
	s.must(os.Remove(s.folder + "/todod-n1-1.backup")) // so a repair could not store the pack again
	s.write("todod-n1-2.backup")

	rest.refused.Store(filepath.Base(pack))
	s.checkNext(pack)
	s.run(copyLine, 0, "^todod-warning: the stored data was not checked: .*403", "DAY=02", "RESTIC_KEEP_SNAPSHOTS=1", "BREAK=check", impatient)

	before := filesBelow(s.repository)
	index := filesBelow(s.repository + "/index")[0].Name
	snapshot := filesBelow(s.repository + "/snapshots")[0].Name
	for _, refused := range []string{filepath.Base(pack), index, snapshot, "/data/"} {
		rest.refused.Store(refused)
		s.run(`../restic-backup --repair "$1"`, 1, "^the repair stopped, because a download failed.*403", "BREAK=check", impatient)
		if after := filesBelow(s.repository); !slices.Equal(before, after) {
			t.Fatalf("without %s, the repair changed the files\n%v\nto\n%v", refused, before, after)
		}
	}

	rest.refused.Store("nothing")
	s.run(`../restic-backup --repair "$1"`, 0, "is sound")
	s.wantDays("01 02")
}
