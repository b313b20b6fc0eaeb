package cli

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"todod/server/dial"
)

// credentialsFlag is the name of the hidden flag that names the credentials file.
const credentialsFlag = "credentials"

// The credentials file has one line for each node that the user is signed in to: HOST:PORT and the session secret. Each secret is
// sent only to its node. Only the owner can read the file. A line that begins with AuthorityOf holds the fingerprint of a node's
// certificate authority (CA).

// AuthorityOf is the prefix of the keys under which the credentials file stores CA fingerprints.
const AuthorityOf = "authority="

// credentialsFile returns the path of the credentials file, next to the config file of todo. todod also uses the file, for remote
// admins.
func credentialsFile(env func(string) string) string {
	if config := env("TODO_CONFIG"); config != "" {
		return filepath.Join(filepath.Dir(config), "credentials")
	}
	return XDG(env, "XDG_CONFIG_HOME", ".config", "credentials")
}

// XDG returns the path of a file in a folder of the XDG Base Directory Specification, or "" without a home folder.
func XDG(env func(string) string, name, below, file string) string {
	dir := env(name)
	if !filepath.IsAbs(dir) { // the specification says to ignore relative paths
		home := env("HOME")
		if home == "" {
			return ""
		}
		dir = filepath.Join(home, below)
	}
	return filepath.Join(dir, "todo", file)
}

// LoadCredentials returns the secrets by node. A missing or unreadable file counts as empty.
func LoadCredentials(file string) map[string]string {
	secrets := map[string]string{}
	content, err := os.ReadFile(file)
	if err != nil {
		return secrets
	}
	for line := range strings.Lines(string(content)) {
		if node, secret, ok := strings.Cut(strings.TrimSpace(line), " "); ok && node != "#" {
			secrets[node] = secret
		}
	}
	return secrets
}

// authorities returns the CA fingerprint of each node, for api.Options. secrets is the credentials file, which maps
// "NODE" to a session and "authority=NODE" to a fingerprint. c.Authority overrides the file for the nodes of --server.
func (c *Connection) authorities(secrets map[string]string) map[string]string {
	byNode := map[string]string{}
	for name, value := range secrets {
		if node, ok := strings.CutPrefix(name, AuthorityOf); ok {
			byNode[node] = value
		}
	}
	// Nodes with one session are of one cluster. Release 0.1.0 stored its CA for the first node only.
	bySession := map[string]string{}
	for node, authority := range byNode {
		bySession[secrets[node]] = authority
	}
	for node, secret := range secrets {
		if byNode[node] == "" && bySession[secret] != "" && !strings.HasPrefix(node, AuthorityOf) {
			byNode[node] = bySession[secret]
		}
	}
	for _, node := range c.Servers {
		if c.Authority != "" {
			byNode[dial.URL(node)] = c.Authority
		}
	}
	return byNode
}

// SaveCredentials replaces the credentials file.
func SaveCredentials(file string, secrets map[string]string) error {
	if file == "" {
		return errors.New("no folder for the session is known: set HOME or TODO_CONFIG")
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	// SaveFile keeps the mode of an existing file, which may be readable by others.
	if err := os.Chmod(file, 0o600); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return SaveFile(file, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, "# Sessions of 'todo login'. Keep this file secret.")
		for _, node := range slices.Sorted(maps.Keys(secrets)) {
			if err == nil {
				_, err = fmt.Fprintf(w, "%s %s\n", node, secrets[node])
			}
		}
		return err
	})
}
