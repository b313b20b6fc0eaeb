package consensus

import (
	"encoding/binary"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/nodeerr"
	"todod/server/raft/peer/calls"
	"todod/server/raft/pipeline"
)

// encodeForward encodes a batch as the list name of each command, followed by the commands in the encoding of package fsm.
func encodeForward(batch []*pipeline.Request) []byte {
	cmds := make([]*machine.Command, len(batch))
	size := 0
	for _, c := range batch {
		size += c.Cmd.Size() + len(c.List) + 32
	}
	b := binary.AppendUvarint(make([]byte, 0, size), uint64(len(batch)))
	for i, c := range batch {
		cmds[i] = &c.Cmd
		b = binary.AppendUvarint(b, uint64(len(c.List)))
		b = append(b, c.List...)
	}
	return machine.AppendCommands(b, cmds)
}

// cutBytes splits off a byte string that begins with its length as a uvarint: "\x02abc" gives "ab" and "c".
func cutBytes(b []byte) (head, rest []byte, err error) {
	length, prefixLen := binary.Uvarint(b)
	if prefixLen <= 0 || length > uint64(len(b)-prefixLen) {
		return nil, nil, calls.ErrMalformed
	}
	b = b[prefixLen:]
	return b[:length], b[length:], nil
}

// decodeForward decodes a batch of forwarded writes: their number as a uvarint, the length-prefixed list name of each,
// and then the commands in the encoding of package fsm.
func decodeForward(b []byte) ([]*pipeline.Request, error) {
	count, countLen := binary.Uvarint(b)
	if countLen <= 0 || count > uint64(len(b)) {
		return nil, calls.ErrMalformed
	}
	b = b[countLen:]
	lists := make([]string, count)
	for i := range lists {
		name, rest, err := cutBytes(b)
		if err != nil {
			return nil, err
		}
		lists[i] = string(name)
		b = rest
	}
	cmds, err := machine.DecodeCommands(b)
	if err != nil || len(cmds) != len(lists) {
		return nil, calls.ErrMalformed
	}
	batch := make([]*pipeline.Request, count)
	for i := range batch {
		batch[i] = &pipeline.Request{Cmd: cmds[i], List: lists[i]}
	}
	return batch, nil
}

// The first byte of an encoded answer.
const (
	answerResult = 0
	answerError  = 1
)

// encodeAnswers encodes the answers to a forwarded batch. Each is a length-prefixed record: answerResult and the
// result, or answerError, a byte each for the error's kind and outcome, and its text.
func encodeAnswers(answers []answer) []byte {
	var b []byte
	for i := range answers {
		var record []byte
		if a := &answers[i]; a.err == nil {
			record = fsm.AppendResult([]byte{answerResult}, &a.res)
		} else {
			e := nodeerr.As(a.err)
			record = append([]byte{answerError, byte(e.Kind), byte(e.Outcome)}, e.Detail...)
		}
		b = binary.AppendUvarint(b, uint64(len(record)))
		b = append(b, record...)
	}
	return b
}

// decodeAnswers decodes the leader's answers to count forwarded writes. Each is a length-prefixed record: answerResult
// and the result, or answerError, a byte each for the error's kind and outcome, and its text.
func decodeAnswers(b []byte, count int) ([]answer, error) {
	unreadable := nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the leader's answer could not be read")
	answers := make([]answer, count)
	for i := range answers {
		record, rest, err := cutBytes(b)
		if err != nil || len(record) == 0 {
			return nil, unreadable
		}
		b = rest
		switch {
		case record[0] == answerResult:
			if answers[i].res, err = fsm.DecodeResult(record[1:]); err != nil {
				return nil, unreadable
			}
		case len(record) < 3 || record[2] > byte(nodeerr.Unknown): // too short for an error, or no valid outcome
			return nil, unreadable
		default:
			answers[i].err = &nodeerr.Error{
				Kind:    nodeerr.Kind(record[1]),
				Outcome: nodeerr.Outcome(record[2]),
				Detail:  string(record[3:]),
			}
		}
	}
	return answers, nil
}
