// Package raftguard works around defects of hashicorp/raft 1.7.3. Each file describes one: what Raft does, what we do about it,
// and which test shows it. A file can be deleted once its test passes without it.
package raftguard
