package web

// State gives each Server its own value of something that only one feature needs, such as a cache.
// The feature declares it as a variable of its package.
type State[T any] struct{ create func(*Server) T }

// NewState returns a State whose values are created on first use. Concurrent first uses may each call create, and
// only one result is kept. So create must not start or register anything.
func NewState[T any](create func(*Server) T) *State[T] { return &State[T]{create} }

// Of returns the value of a server. It is safe for concurrent use.
func (state *State[T]) Of(s *Server) T {
	value, ok := s.states.Load(state)
	if !ok {
		value, _ = s.states.LoadOrStore(state, state.create(s))
	}
	return value.(T)
}
