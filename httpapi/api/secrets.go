package api

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"todod/server/dial"
)

// tokensByNode merges Options.Token and Options.Tokens into one map, whose keys are in the form of nodeAddr, in lower case.
func tokensByNode(nodes []string, opt *Options) (map[string]string, error) {
	tokens := map[string]string{}
	if opt.Token != "" {
		someEncrypted := slices.ContainsFunc(nodes, isHTTPS)
		for _, node := range nodes {
			if someEncrypted && !isHTTPS(node) {
				return nil, fmt.Errorf("the token would travel to %s without encryption: write https://%[1]s, or use Options.Tokens", node)
			}
			tokens[strings.ToLower(node)] = opt.Token
		}
	}

	for _, addr := range slices.Sorted(maps.Keys(opt.Tokens)) {
		node, err := nodeAddr(addr)
		if err != nil {
			return nil, fmt.Errorf("read a key of Options.Tokens: %w", err)
		}
		tokens[strings.ToLower(node)] = opt.Tokens[addr]
	}
	return tokens, nil
}

// tokenFor returns the token of a node, or "". A token for HOST:PORT also serves https://HOST:PORT, but never the reverse.
func (c *Client) tokenFor(node string) string {
	node = strings.ToLower(node)
	return cmp.Or(c.opt.Tokens[node], c.opt.Tokens[dial.HostPort(node)])
}

// authoritiesByHost returns Options.Authorities with keys of the form HOST:PORT, in lower case. The fingerprints lose the
// colons and capitals with which openssl prints them.
func authoritiesByHost(authorities map[string]string) (map[string]string, error) {
	byHost := map[string]string{}
	for _, addr := range slices.Sorted(maps.Keys(authorities)) {
		node, err := nodeAddr(addr)
		if err != nil {
			return nil, fmt.Errorf("read a key of Options.Authorities: %w", err)
		}
		fingerprint := strings.ReplaceAll(authorities[addr], ":", "")
		byHost[strings.ToLower(dial.HostPort(node))] = strings.ToLower(fingerprint)
	}
	return byHost, nil
}

func isHTTPS(node string) bool { return strings.HasPrefix(node, dial.HTTPS) }
