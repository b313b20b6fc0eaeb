package todo

// Most operations are refused if their to-do is missing. The exceptions are an operation that creates it, a Delete with
// MissingOK, and a Check that expects no to-do.

// checkMissing validates Op.Create, Op.MissingOK and Op.Purge.
func (op *Op) checkMissing() error {
	if op.Create && (op.Kind != Patch || op.Key == "") {
		return invalid("create", "belongs to a patch with a key")
	}
	if op.MissingOK && op.Kind != Delete {
		return invalid("missing_ok", "belongs to a delete")
	}
	if op.Purge && op.Kind != Delete {
		return invalid("purge", "belongs to a delete")
	}
	return nil
}

// onMissing returns the result of an operation whose to-do is not in the list. item and code are the usual refusal.
func (op *Op) onMissing(item Item, code Code) (Item, Code) {
	if !op.MissingOK && op.Kind != Check {
		return item, code
	}
	if len(op.If.Match) > 0 {
		return Item{}, Precondition
	}
	if op.MissingOK || len(op.If.NoneMatch) > 0 {
		return Item{Kind: op.Kind, List: op.List}, OK
	}
	return item, code
}

// purgesNothing reports whether a Purge refers to a Delete of its batch that found no to-do. Call it after resolve.
func (op *Op) purgesNothing() bool { return op.IDOf != 0 && op.ID == 0 }
