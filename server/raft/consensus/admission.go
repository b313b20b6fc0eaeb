package consensus

import (
	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/nodeerr"
)

// admit stamps a command with the cluster's version. It returns an error if the leader cannot take the command now.
func (l *Leadership) admit(cmd *machine.Command) error {
	g := l.g
	if err := g.checkVersion(cmd); err != nil {
		return err
	}
	if err := g.disk.admitWrite(cmd); err != nil {
		return err
	}
	if cmd.Type != fsm.TypeDelivery { // the result of a message that was sent is recorded in any case
		if err := g.cfg.RefuseWrites(); err != nil {
			return err
		}
	}
	if err := g.cfg.RefuseUpload(); err != nil && isUpload(cmd) { // in this order, because isUpload decodes the command
		return err
	}
	if l.proposer.Full() {
		return nodeerr.Refuse(nodeerr.Overloaded, "the leader is overloaded: try again")
	}
	return nil
}

// isUpload reports whether a command stores a part of a file, or a large value.
func isUpload(cmd *machine.Command) bool { return cmd.Type == fsm.TypeChunk || fsm.StoresBytes(cmd) }
