//go:build unix

package whole

import (
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"comanda/handlers/ops/drives"
	"comanda/store/wake"
)

// fakeMounter serves the mounter's socket. Its drives are folders, which it moves to their mount points and back.
type fakeMounter struct {
	drives.Client
	shelf string

	mu      sync.Mutex
	refusal drives.Refusal
}

func newFakeMounter(t *testing.T, ids ...string) *fakeMounter {
	short := must(os.MkdirTemp("", "m")) // the path of a socket has about 100 bytes at most
	t.Cleanup(func() { os.RemoveAll(short) })
	m := &fakeMounter{Client: drives.Client{Socket: filepath.Join(short, "s"), Root: t.TempDir()}, shelf: t.TempDir()}
	for _, id := range ids {
		check(os.Mkdir(filepath.Join(m.shelf, id), 0o700))
	}
	listener := must(net.Listen("unix", m.Socket))
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			var request drives.Request
			check(json.NewDecoder(conn).Decode(&request))
			check(json.NewEncoder(conn).Encode(drives.Response{Refusal: m.handle(request)}))
			conn.Close()
		}
	}()
	return m
}

func (m *fakeMounter) handle(request drives.Request) drives.Refusal {
	m.mu.Lock()
	defer m.mu.Unlock()
	onShelf := filepath.Join(m.shelf, request.ID)
	if request.Op == drives.OpUnmount {
		_ = os.Rename(m.Path(request.ID), onShelf)
		return ""
	}
	if m.refusal == "" {
		_ = os.Rename(onShelf, m.Path(request.ID))
	}
	return m.refusal
}

func (m *fakeMounter) refuse(refusal drives.Refusal) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.refusal = refusal
}

func TestADriveIsMountedWhileItIsChosen(t *testing.T) {
	ctx := t.Context()
	s := newStickShop(t)
	m := newFakeMounter(t, "ONE", "TWO")
	s.mounter = m.Client
	wantMounted := func(when, want string) {
		t.Helper()
		var got string
		for _, entry := range must(os.ReadDir(m.Root)) {
			got += entry.Name()
		}
		if got != want {
			t.Fatalf("%s, %q is mounted, want %q", when, got, want)
		}
	}
	err := s.Choose(ctx, m.Path("ONE"), "test")
	if !errors.Is(err, ErrKeyless) {
		t.Fatalf("without a key: %v", err)
	}
	wantMounted("after a choice that has failed", "")
	check(s.SetKey(ctx, publicKey, "test"))
	check(s.Choose(ctx, m.Path("ONE"), "test"))
	wantMounted("after the choice", "ONE")

	// It is plugged in again, and a desktop's user has a file on it open.
	check(m.Unmount(ctx, m.Path("ONE")))
	m.refuse(drives.InUse)
	_ = s.WriteNow(ctx, "test")
	s.start()
	s.mounter = m.Client
	if err := s.Failure(); !errors.Is(err, drives.InUse) || !errors.Is(err, ErrStickGone) {
		t.Fatalf("after a restart the failure is %v", err)
	}
	wantAlert := func(english, spanish string) {
		t.Helper()
		alert := s.Problems()[0]
		if !strings.Contains(alert.In("en"), english) || !strings.Contains(alert.In("es"), spanish) {
			t.Errorf("the alert says %q and %q, want %q and %q", alert.In("en"), alert.In("es"), english, spanish)
		}
	}
	wantAlert("failed: another program on the box is using the stick", "otro programa del equipo")
	m.refuse(drives.Absent)
	s.turn(ctx, wake.Due)
	wantAlert("failed: the stick is not there", "la memoria no está")
	m.refuse("of a newer mounter")
	s.turn(ctx, wake.Due)
	wantAlert("failed: the stick is plugged in, but could not be opened", "no se pudo abrir")
	s.mounter.Socket += ".masked"
	s.turn(ctx, wake.Due)
	wantAlert("failed: comanda-mounter", "no responde")

	s.mounter = m.Client
	m.refuse("")
	s.turn(ctx, wake.Due)
	check(s.Failure())
	wantMounted("after the next turn", "ONE")

	check(s.Choose(ctx, m.Path("TWO"), "test"))
	wantMounted("after another choice", "TWO")
	check(s.GiveUp(ctx, "test"))
	wantMounted("after giving up", "")
}
