//go:build integration

package machine

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func connect(t *testing.T, n *Network) (client, server net.Conn) {
	l, err := n.Listen("localhost:0")
	check(t, err)
	defer l.Close()
	client, err = n.Dial(t.Context(), "tcp", l.Addr().String())
	check(t, err)
	server, err = l.Accept()
	check(t, err)
	return client, server
}

func TestReadsAndWritesKeepTheirDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := connect(t, NewNetwork())
		began := time.Now()
		check(t, client.SetDeadline(began.Add(time.Hour)))
		time.AfterFunc(time.Minute, func() { _ = client.SetDeadline(began.Add(2 * time.Minute)) })
		_, err := client.Read(make([]byte, 1))
		if timeout, ok := errors.AsType[net.Error](err); !ok || !timeout.Timeout() || time.Since(began) != 2*time.Minute {
			t.Errorf("a read ended after %s with %v", time.Since(began), err)
		}
		if _, err := client.Write([]byte("late")); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a late write: %v", err)
		}
		_, err = server.Write(make([]byte, 1<<20)) // with no reader
		check(t, errors.Join(err, server.Close(), client.SetDeadline(time.Time{})))
		if got, err := io.ReadAll(client); len(got) != 1<<20 || err != nil {
			t.Errorf("read %d bytes after the close: %v", len(got), err)
		}
	})
}

func TestPortsAreRefusedTakenAndForgotten(t *testing.T) {
	n := NewNetwork()
	if _, err := n.Dial(t.Context(), "tcp", "127.0.0.1:80"); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a port without a listener: %v", err)
	}
	l, err := n.Listen(":80")
	check(t, err)
	if _, err := n.Listen("127.0.0.1:80"); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("a port that is taken: %v", err)
	}
	for range 2 * freePorts {
		client, server := connect(t, n)
		if client.RemoteAddr() != server.LocalAddr() || !server.RemoteAddr().(*net.TCPAddr).IP.IsLoopback() {
			t.Fatalf("%s is connected to %s", server.RemoteAddr(), client.RemoteAddr())
		}
		check(t, errors.Join(client.Close(), server.Close()))
	}
	check(t, l.Close())
	if len(n.outside.sockets)+len(n.listeners) > 0 {
		t.Errorf("%d sockets and %d listeners are kept", len(n.outside.sockets), len(n.listeners))
	}
}

func TestKillInTheMiddleOfARequest(t *testing.T) {
	onBox(t, func(t *testing.T, m *Machine) {
		p := m.Start(func(p *Process) {
			l, err := p.Listen("127.0.0.1:8080")
			must(err)
			_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				_, _ = io.WriteString(w, "sent")
				w.(http.Flusher).Flush()
				p.Kill()
				_, _ = io.WriteString(w, "too late")
			}))
			if _, err := p.Dial(t.Context(), "tcp", "127.0.0.1:8090"); err == nil {
				t.Error("a killed process has connected")
			}
		})
		gateway, err := m.network.Listen("127.0.0.1:8090")
		check(t, err)
		defer gateway.Close()
		synctest.Wait()
		client := http.Client{Transport: &http.Transport{DialContext: m.network.Dial}}
		answer, err := client.Get("http://127.0.0.1:8080/")
		check(t, err)
		defer answer.Body.Close()
		if body, err := io.ReadAll(answer.Body); string(body) != "sent" || !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("the peer read %q and %v", body, err)
		}
		<-p.Done()
		if _, err := m.network.Dial(t.Context(), "tcp", "127.0.0.1:8080"); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("the port of a killed process: %v", err)
		}
	})
}
