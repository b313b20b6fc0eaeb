package fsm

import (
	"crypto/sha256"

	"todod/fsm/internal/rule"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// replacePreference is the payload of TypeReplacePreference. It sets a preference only if nobody has changed it since it was read.
type replacePreference struct {
	Preference
	oldHash string // the preferenceHash of the value that was read
}

// IfUnchanged returns a command that sets a preference of the view's principal. The command is refused with PreferenceChanged
// if the preference no longer has the value that it has in this view. Before cluster version 11, it has no such condition.
func (v *View) IfUnchanged(change Preference) AccountCommand {
	if !v.meta.has(rule.ReplacedPreferences) {
		return change
	}
	return replacePreference{change, preferenceHash(v.Preference(change.Name))}
}

// Command implements AccountCommand.
func (p replacePreference) Command(principal string) machine.Command {
	payload := appendBytes(appendBytes(nil, p.Name), p.Value)
	c := NewCommand(TypeReplacePreference, appendBytes(payload, p.oldHash))
	c.Principal = principal
	return c
}

func applyReplacePreference(r *Replica, in *reader, sender *actor) Result {
	change := Preference{Name: in.string(), Value: in.string()}
	oldHash := in.string()
	if code := sender.checkOwnSettings(); code != todo.OK {
		return r.result(code)
	}

	stored := r.rows().preference(sender.personID(), sender.firstPerson, change.Name)
	if preferenceHash(stored) != oldHash {
		return r.result(PreferenceChanged)
	}
	return r.applyPreference(change, sender)
}

func preferenceHash(value string) string {
	sum := sha256.Sum256([]byte(value))
	return string(sum[:])
}
