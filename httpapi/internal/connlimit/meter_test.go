package connlimit

import (
	"io"
	"net"
	"slices"
	"strings"
	"testing"
)

// meteredPair returns a connection that expects a header, and its client.
func meteredPair(t *testing.T, requests *Requests) (server *meteredConn, client net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err = net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })

	server = Meter(conn).(*meteredConn)
	startMeter(server, requests)
	return server, client
}

func TestHeaderGivesWayWhenManyWaitForTheLock(t *testing.T) {
	requests := &Requests{max: 1 << 20}
	server, client := meteredPair(t, requests)
	io.WriteString(client, strings.Repeat("x", 2001))
	if _, err := io.ReadFull(server, make([]byte, 2000)); err != nil {
		t.Fatal(err)
	}

	requests.headersAtLock.Store(512 << 10)
	if _, err := server.Read(make([]byte, 1)); err == nil {
		t.Error("the header goes on, although half of the bound waits for the lock")
	}
}

// The first record of a request may also have 16 KiB of its body.
func TestUnfinishedTLSRecordIsNoHeader(t *testing.T) {
	requests := &Requests{max: 1 << 20}
	server, client := meteredPair(t, requests)
	server.isPlain = false
	record := "\x17\x03\x03\x20\x00" + strings.Repeat("x", 0x2000)
	io.WriteString(client, record+"\x17")

	io.ReadFull(server, make([]byte, len(record)-1))
	io.ReadFull(server, make([]byte, 1))
	if used := requests.Used(); used != 0 {
		t.Errorf("an unfinished record counts %d bytes, want none", used)
	}
	io.ReadFull(server, make([]byte, 1))
	if requests.Used() == 0 {
		t.Error("a whole record that does not end the header counts nothing")
	}
}

func TestTLSRecordsInPiecesOfAnySize(t *testing.T) {
	stream := []byte("\x17\x03\x03\x00\x02ab" + "\x17\x03\x03\x00\x00" + "\x17\x03\x03\x01\x00abc")
	for size := 1; size <= len(stream); size++ {
		var records tlsRecords
		for piece := range slices.Chunk(stream, size) {
			records.advance(piece)
		}
		if records.unfinished != 8 {
			t.Errorf("pieces of %d bytes leave %d bytes unfinished, want 8", size, records.unfinished)
		}
	}
}
