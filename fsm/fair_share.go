package fsm

// FairShare is the rule of the pools that all people share. It reports whether a person who holds own may take more. users
// counts the people who hold something, this person included. Below the limit everybody may. A full pool refuses those who
// hold an equal share or more. The others may fill it to twice the limit. Apply depends on the rule, so it never changes.
func FairShare(own, total, limit uint64, users int) bool {
	return total < limit || total < 2*limit && own*uint64(users) < limit
}
