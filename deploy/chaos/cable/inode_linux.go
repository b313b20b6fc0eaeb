package cable

import (
	"encoding/binary"
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// inodeOf looks up the inode of an IPv4 TCP socket with sock_diag(7). /proc/net/tcp is too slow: while another test had 20,000
// connections open, reading it made the nodes time out.
func inodeOf(local, remote *net.TCPAddr) (uint32, error) {
	s, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return 0, err
	}
	defer unix.Close(s)

	const header, request, inodeAt = unix.SizeofNlMsghdr, 56, unix.SizeofNlMsghdr + 68
	ask := make([]byte, header+request)
	binary.NativeEndian.PutUint32(ask, uint32(len(ask)))
	binary.NativeEndian.PutUint16(ask[4:], unix.SOCK_DIAG_BY_FAMILY)
	binary.NativeEndian.PutUint16(ask[6:], unix.NLM_F_REQUEST)

	r := ask[header:] // struct inet_diag_req_v2
	r[0], r[1] = unix.AF_INET, unix.IPPROTO_TCP
	binary.BigEndian.PutUint16(r[8:], uint16(local.Port))
	binary.BigEndian.PutUint16(r[10:], uint16(remote.Port))
	copy(r[12:], local.IP.To4())
	copy(r[28:], remote.IP.To4())
	binary.NativeEndian.PutUint64(r[48:], ^uint64(0)) // no cookie

	if err := unix.Sendto(s, ask, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return 0, err
	}

	answer := make([]byte, 4096)
	n, err := unix.Read(s, answer)
	if err != nil {
		return 0, err
	}

	if n < inodeAt+4 || binary.NativeEndian.Uint16(answer[4:]) != unix.SOCK_DIAG_BY_FAMILY {
		return 0, os.ErrNotExist
	}
	return binary.NativeEndian.Uint32(answer[inodeAt:]), nil
}
