package offsite

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/ops/offsite/buckettest"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/config"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/wake"
)

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func anyAddress(string, bool) error { return nil }

const testSecret = "the-secret-of-the-key"

// wire is a fake bucket behind connections in memory. Every host name leads to it.
type wire struct {
	*buckettest.Bucket
	isOffline atomic.Bool
	conns     chan net.Conn
	closed    chan struct{}

	mu     sync.Mutex
	dialed []string
}

func newWire(t *testing.T) *wire {
	w := &wire{Bucket: new(buckettest.Bucket), conns: make(chan net.Conn), closed: make(chan struct{})}
	server := &http.Server{Handler: w.Bucket}
	go func() { _ = server.Serve(w) }()
	t.Cleanup(func() { _ = server.Close() })
	return w
}

func (w *wire) Addr() net.Addr { return &net.TCPAddr{} }
func (w *wire) Close() error   { close(w.closed); return nil }

func (w *wire) Accept() (net.Conn, error) {
	select {
	case conn := <-w.conns:
		return conn, nil
	case <-w.closed:
		return nil, net.ErrClosed
	}
}

func (w *wire) dial(_ context.Context, _, address string) (net.Conn, error) {
	w.mu.Lock()
	w.dialed = append(w.dialed, address)
	w.mu.Unlock()
	if w.isOffline.Load() {
		return nil, syscall.ENETUNREACH
	}
	near, far := net.Pipe()
	w.conns <- far
	return near, nil
}

func (w *wire) network() Network {
	return Network{Check: anyAddress, Transport: &http.Transport{DialContext: w.dial, DisableKeepAlives: true}}
}

func settingsFor(keyID string) config.Offsite {
	return config.Offsite{URL: "http://bucket.test", Bucket: buckettest.Name, KeyID: keyID}
}

func (w *wire) open(keyID string) *Bucket {
	return must(w.network().Bucket(settingsFor(keyID), testSecret))
}

// hang takes a request and never answers.
func hang(_ http.ResponseWriter, r *http.Request) bool {
	_, _ = io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
	return true
}

// cut closes the connection in the middle of a request's body.
func cut(_ http.ResponseWriter, r *http.Request) bool {
	_, _ = io.CopyN(io.Discard, r.Body, r.ContentLength/2)
	panic(http.ErrAbortHandler)
}

func refuseWith(status int, code string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, r *http.Request) bool {
		_, _ = io.Copy(io.Discard, r.Body)
		buckettest.Refuse(w, status, code)
		return true
	}
}

// testShop is an open database with a recovery key, and an uploader whose turns the test gives.
type testShop struct {
	*Uploader
	t           *testing.T
	wire        *wire
	recoveryKey string
	ahead       time.Duration // of the shop's clock
}

// inShop runs a test in virtual time.
func inShop(t *testing.T, test func(*testShop)) {
	pgtest.FileOnly(t, "backups")
	file := storetest.File(t, "shop.db")
	synctest.Test(t, func(t *testing.T) {
		w := newWire(t)
		s := openShop(t, file, settingsFor(buckettest.Adder), w.network(), testSecret)
		s.wire = w
		test(s)
	})
}

func openShop(t *testing.T, file string, to config.Offsite, network Network, secret string) *testShop {
	s := &testShop{t: t}
	database := must(store.Open(t.Context(), file, db.Options{Readers: 1, Synchronous: "OFF", Now: s.now}))
	t.Cleanup(func() { database.Close() })
	to.SecretFile = filepath.Join(t.TempDir(), "secret")
	check(os.WriteFile(to.SecretFile, []byte(secret+"\r\n"), 0o600))
	keeper := whole.NewKeeper(database, nil, 1, db.Options{})
	s.Uploader = NewUploader(Options{DB: database, Keeper: keeper, Settings: to, Network: network, Log: slog.New(slog.DiscardHandler)})
	s.newKey()
	return s
}

func (s *testShop) now() time.Time { return time.Now().Add(s.ahead) }

func (s *testShop) newKey() {
	secret, public, err := whole.NewKey()
	check(err)
	check(s.opt.Keeper.SetKey(s.t.Context(), public, "test"))
	s.recoveryKey = secret
}

func (s *testShop) restart() { s.Uploader = NewUploader(s.opt) }

// wait gives the schedule its turn after some time.
func (s *testShop) wait(d time.Duration) wake.Next {
	s.ahead += d
	return s.turn(s.t.Context(), wake.Due)
}

// trade changes the shop after some time, and gives the schedule its turn.
func (s *testShop) trade(after time.Duration) wake.Next {
	s.ahead += after
	check(s.opt.DB.Update(s.t.Context(), func(tx *outbox.Tx) error { return tx.Log("test", "traded", "", "") }))
	return s.wait(0)
}

func (s *testShop) status() (status Status) {
	check(s.opt.DB.View(s.t.Context(), func(tx *outbox.Tx) (err error) { status, err = s.Status(tx); return err }))
	return status
}

func (s *testShop) wantBackups(n int, when string) {
	s.t.Helper()
	if got := len(s.wire.Backups()); got != n {
		s.t.Fatalf("%s: the bucket has %d backups, want %d; the failure is %v", when, got, n, s.status().Failure)
	}
}

// opened is the manifest of a backup, which must be whole.
func (s *testShop) opened(backup []byte) backup.Manifest {
	s.t.Helper()
	c, err := whole.Open(s.t.Context(), bytes.NewReader(backup), s.recoveryKey, filepath.Join(s.t.TempDir(), "new.db"), db.Options{})
	if err != nil {
		s.t.Fatal(err)
	}
	defer c.Close()
	return c.Manifest
}
