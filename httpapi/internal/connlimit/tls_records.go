package connlimit

import "encoding/binary"

// recordHeaderBytes is the size of the header of a TLS record, which ends with the length of the rest (RFC 8446, section 5.1).
const recordHeaderBytes = 5

// tlsRecords follows the records in the bytes of a TLS connection. Nothing of a record is parsed before all of it has arrived.
type tlsRecords struct {
	header     [recordHeaderBytes]byte // of the last record
	unfinished int                     // bytes of the last record, or 0 if it is complete
}

// advance takes the next bytes of the connection.
func (r *tlsRecords) advance(data []byte) {
	for len(data) > 0 {
		if r.unfinished < recordHeaderBytes {
			copy(r.header[r.unfinished:], data)
		}
		r.unfinished += len(data)
		if r.unfinished < recordHeaderBytes {
			return
		}

		surplus := r.unfinished - recordHeaderBytes - int(binary.BigEndian.Uint16(r.header[3:]))
		if surplus < 0 {
			return
		}
		data = data[len(data)-surplus:]
		r.unfinished = 0
	}
}
