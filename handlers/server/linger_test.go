package server

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// announce opens a connection, and sends the head of a POST with a body of size bytes.
func (r *rig) announce(path string, size int, header string) net.Conn {
	r.t.Helper()
	conn, err := net.Dial("tcp", r.http.Listener.Addr().String())
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: %d\r\n%s\r\n", path, size, header)
	return conn
}

func TestSenderThatWritesFirstGetsItsRefusal(t *testing.T) {
	r := newRig(t)
	const size = 30 << 20
	for _, c := range []struct {
		path, header string
		status       int
	}{
		{"/api/tickets", "", 413},
		{"/webhooks/orders", "Connection: close\r\n", 413},
		{"/api/runs", "Authorization: Bearer comanda_nobody\r\n", 401},
		{"/nowhere", "", 404},
	} {
		conn := r.announce(c.path, size, c.header)
		if _, err := io.CopyN(conn, zeros{}, size); err != nil {
			t.Fatalf("%s: the connection broke: %v", c.path, err)
		}
		res, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatalf("%s: %v", c.path, err)
		}
		if res.StatusCode != c.status {
			t.Errorf("%s gets %d, want %d", c.path, res.StatusCode, c.status)
		}
	}
}

// A sender that reads while it writes, as curl does, stops at the refusal and must know where that ends.
func TestRefusalIsWholeBeforeTheBodyIs(t *testing.T) {
	conn := newRig(t).announce("/nowhere", 30<<20, "")
	res, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	if res.StatusCode != 404 || res.ContentLength <= 0 {
		t.Errorf("status %d, Content-Length %d", res.StatusCode, res.ContentLength)
	}
}

// endless is a body without an end that counts the bytes read.
type endless struct{ read int }

func (e *endless) Read(p []byte) (int, error) { e.read += len(p); return len(p), nil }

func TestEndlessBodyIsNotReadForEver(t *testing.T) {
	body := &endless{}
	request := httptest.NewRequest("POST", "http://127.0.0.1/nowhere", body)
	newRig(t).srv.ServeHTTP(httptest.NewRecorder(), request)
	if body.read > lingerBytes {
		t.Errorf("%d bytes were read", body.read)
	}
}

func TestBrokenJSONGetsItsPosition(t *testing.T) {
	r := limitedRig(t)
	for _, path := range []string{"/api/tickets", "/api/runs", "/api/runs/1/signal", "/api/tickets/5/discard", "/api/till/sales"} {
		r.postJSON(path, "{\n \"é\": 1,,\n}").wants(400, "bad-json", "line 2, column 9")
	}
	r.postJSON("/api/tickets", ticketJSON("pay", "k", `"{\"a\" 1}"`)).wants(400, "payload", "line 1, column 6")
	if refusal := r.postJSON("/api/tickets", "[]").wants(400, "one JSON object"); strings.Contains(refusal.body, "line") {
		t.Errorf("valid JSON has a position: %s", refusal.body)
	}
}
