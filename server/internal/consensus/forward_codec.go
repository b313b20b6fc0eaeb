package consensus

import (
	"encoding/binary"

	"todod/fsm"
	"todod/server/internal/calls"
	"todod/server/nodeerr"
	"todod/server/pipeline"
)

// encodeForward encodes a batch as the list name of each command, followed by the commands in the encoding of package fsm.
func encodeForward(batch []*pipeline.Request) []byte {
	cmds := make([]*fsm.Command, len(batch))
	b := binary.AppendUvarint(nil, uint64(len(batch)))
	for i, c := range batch {
		cmds[i] = &c.Cmd
		b = binary.AppendUvarint(b, uint64(len(c.List)))
		b = append(b, c.List...)
	}
	return fsm.AppendCommands(b, cmds)
}

func cutBytes(b []byte) (head, rest []byte, err error) {
	n, used := binary.Uvarint(b)
	if used <= 0 || n > uint64(len(b)-used) {
		return nil, nil, calls.ErrMalformed
	}
	b = b[used:]
	return b[:n], b[n:], nil
}

func decodeForward(b []byte) ([]*pipeline.Request, error) {
	n, used := binary.Uvarint(b)
	if used <= 0 || n > uint64(len(b)) {
		return nil, calls.ErrMalformed
	}
	b = b[used:]
	lists := make([]string, n)
	for i := range lists {
		head, rest, err := cutBytes(b)
		if err != nil {
			return nil, err
		}
		lists[i], b = string(head), rest
	}
	cmds, err := fsm.DecodeCommands(b)
	if err != nil || len(cmds) != len(lists) {
		return nil, calls.ErrMalformed
	}
	batch := make([]*pipeline.Request, n)
	for i := range batch {
		batch[i] = &pipeline.Request{Cmd: cmds[i], List: lists[i]}
	}
	return batch, nil
}

// encodeAnswers encodes each answer as 0 and a result, or as 1, kind, outcome and detail.
func encodeAnswers(answers []answer) []byte {
	var b []byte
	for i := range answers {
		var one []byte
		if a := &answers[i]; a.err == nil {
			one = fsm.AppendResult([]byte{0}, &a.res)
		} else {
			e := nodeerr.As(a.err)
			one = append([]byte{1, byte(e.Kind), byte(e.Outcome)}, e.Detail...)
		}
		b = binary.AppendUvarint(b, uint64(len(one)))
		b = append(b, one...)
	}
	return b
}

func decodeAnswers(b []byte, n int) ([]answer, error) {
	bad := nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the leader's answer could not be read")
	answers := make([]answer, n)
	for i := range answers {
		one, rest, err := cutBytes(b)
		if err != nil || len(one) == 0 {
			return nil, bad
		}
		b = rest
		switch {
		case one[0] == 0:
			if answers[i].res, err = fsm.DecodeResult(one[1:]); err != nil {
				return nil, bad
			}
		case len(one) < 3 || one[2] > byte(nodeerr.Unknown):
			return nil, bad
		default:
			answers[i].err = &nodeerr.Error{Kind: nodeerr.Kind(one[1]), Outcome: nodeerr.Outcome(one[2]), Detail: string(one[3:])}
		}
	}
	return answers, nil
}
