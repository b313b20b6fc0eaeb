package cable

import (
	"fmt"
	"net"
)

// caller returns the node that a connection comes from. The kernel knows the inode of the socket at the other end, and the
// process of that node has it open.
func (c *Net) caller(conn net.Conn) (string, bool) {
	inode, err := inodeOf(conn.RemoteAddr().(*net.TCPAddr), conn.LocalAddr().(*net.TCPAddr))
	if err != nil {
		return "", false
	}
	return c.owner(fmt.Sprintf("socket:[%d]", inode))
}
