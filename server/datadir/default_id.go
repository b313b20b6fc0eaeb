package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"todod/server/nodeerr"
)

// startID returns the node that starts without --id. A node that was created without --id has the host's name, so it is
// chosen among several.
func startID(data string) (string, error) {
	found, err := nodesIn(data)
	if err != nil {
		return "", err
	}
	host, err := hostID()
	if err == nil && slices.Contains(found, host) {
		return host, nil
	}
	return onlyID(found)
}

// defaultID returns the node that a command on a stopped node means without --id. It never chooses among several.
func defaultID(data string) (string, error) {
	found, err := nodesIn(data)
	if err != nil {
		return "", err
	}
	return onlyID(found)
}

// onlyID returns the only node that was found, or the host name if there is none.
func onlyID(found []string) (string, error) {
	switch len(found) {
	case 0:
		return hostID()
	case 1:
		return found[0], nil
	}
	return "", fmt.Errorf("the data folder has %d nodes (%s): choose one with --id", len(found), strings.Join(found, ", "))
}

// hostID returns the host name as a node ID.
func hostID() (string, error) {
	host, err := os.Hostname()
	if err != nil {
		return "", errors.New("the host has no name: name the node with --id")
	}
	return strings.TrimLeft(strings.Map(idRune, host), "."), nil
}

// nodesIn returns the IDs of the node folders in data, sorted. It fails if a possible node folder is unreadable. Otherwise a node
// run by the wrong user would start without its data.
func nodesIn(data string) ([]string, error) {
	dirs, err := os.ReadDir(data)
	if errors.Is(err, os.ErrPermission) {
		return nil, fmt.Errorf("the data folder cannot be read: %w: run this as its owner, or with sudo", nodeerr.Cause(err))
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("the data folder cannot be read: %w", nodeerr.Cause(err))
	}

	var found []string
	for _, dir := range dirs {
		if CheckID(dir.Name()) != nil { // lost+found belongs to root
			continue
		}

		err := checkNodeFolder(filepath.Join(data, dir.Name()))
		switch {
		case err == nil:
			found = append(found, dir.Name())
		case errors.Is(err, os.ErrPermission):
			return nil, fmt.Errorf("the folder %s in the data folder%s cannot be read: start the node as that user, or choose a node with --id",
				dir.Name(), ownedBy(dir))
		case !errors.Is(err, os.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR): // those two only mean "no node"
			return nil, fmt.Errorf("the folder %s in the data folder cannot be read: %w", dir.Name(), nodeerr.Cause(err))
		}
	}
	return found, nil
}

// Neighbours returns the IDs of the other nodes in the same data folder, or none if that cannot be read.
func (f *Folder) Neighbours() []string {
	found, _ := nodesIn(filepath.Dir(f.Dir))
	return slices.DeleteFunc(found, func(id string) bool { return id == filepath.Base(f.Dir) })
}
