package machine

// KeptResults returns how many results each open session holds in memory.
func (m *Machine[R]) KeptResults() map[uint64]int {
	counts := map[uint64]int{}
	for num, ses := range m.sessions {
		counts[num] = len(ses.results)
	}
	return counts
}

// ReceivedPath returns the path of the file that waits to be installed, or "".
func (m *Machine[R]) ReceivedPath() string { return m.received.path }
