package store

import (
	"strings"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// history is one shop's schema on a primary with a synchronous standby. Another copy stops at some point in time, and takes over.
type history struct {
	*testing.T
	url, name     string
	primary, heir *pglab.Server
}

func (h history) at(url string, opt db.Options) *DB {
	opt.Readers, opt.Heartbeat = 1, 400*time.Millisecond
	return open(h.T, url, opt)
}

func (h history) server() *DB { return h.at(h.url, db.Options{BusyTimeout: 2 * time.Second}) }

// write is a commit of a process that is gone afterwards.
func (h history) write() {
	db := h.at(h.url, db.Options{MustExist: true})
	h.writeWith(db)
	noError(h.T, db.Close())
}

func (h history) writeWith(db *DB) {
	update(h.T, db, func(tx *outbox.Tx) error { return tx.Log("ana", "wrote", "", "") })
}

// look returns once each server has polled.
func (h history) look(servers ...*DB) {
	for _, db := range servers {
		_, err := db.Listen(h.Context(), time.Hour)
		noError(h.T, err)
	}
}

// cutOff is a server that has lost its way to the primary, and will find the heir.
func (h history) cutOff() *DB {
	link := pgtest.Proxy(h.T, h.primary.URL())
	_, host, _ := strings.Cut(strings.TrimSuffix(link.URL(), "/postgres"), "@")
	db := h.at(strings.Replace(h.url, h.primary.Addr(), host, 1), db.Options{BusyTimeout: 2 * time.Second})
	h.look(db)
	link.Close()
	return db
}

// stall keeps a server from polling and writing until resume.
func (h history) stall(db *DB) (resume func()) {
	stalled, resumed := make(chan struct{}), make(chan struct{})
	go db.BetweenWrites(func() {
		close(stalled)
		select {
		case <-resumed:
		case <-h.Context().Done():
		}
	})
	<-stalled
	return func() { close(resumed) }
}

func (h history) await(query string) { noError(h.T, h.heir.Await(h.Context(), query)) }

// settled waits until some process has recorded the new timeline.
func (h history) settled() {
	h.await(`SET search_path = ` + h.name + `; SELECT timeline = timeline() FROM server_state`)
}

func TestRecoveryIsNoFailover(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	// A story acts before the point in time. Its first result acts after it, and the second after the takeover.
	stories := map[string]struct {
		epochs string
		story  func(h history) (lost, after func())
	}{
		"a_command_waits_for_an_idle_witness": {"0", func(h history) (_, _ func()) {
			witness := h.server()
			h.write()
			h.look(witness)
			resume := h.stall(witness)
			return func() {}, func() {
				go func() {
					_ = h.heir.Await(h.Context(), `SELECT count(*) > 0 FROM pg_stat_activity WHERE application_name = 'first' AND query = 'ROLLBACK'`)
					resume()
				}()
				h.writeWith(h.at(h.url+"&application_name=first", db.Options{MustExist: true, BusyTimeout: 20 * time.Second}))
			}
		}},
		"a_server_starts_afterwards": {"1", func(h history) (_, _ func()) {
			noError(h.T, h.server().Close())
			return h.write, func() { h.server(); h.settled() }
		}},
		"idle_servers_miss_what_another_wrote": {"1", func(h history) (_, _ func()) {
			a, b := h.server(), h.server()
			return func() { h.write(); h.look(a, b) }, func() { h.settled(); h.writeWith(a); h.writeWith(b) }
		}},
		"a_late_server_overrules_a_witness": {"1", func(h history) (_, _ func()) {
			late := h.server()
			h.cutOff()
			var resume func()
			return func() { h.write(); h.look(late); resume = h.stall(late) }, func() {
				h.settled()
				h.await(`SELECT count(*) = 0 FROM ` + h.name + `.epochs`)
				resume()
				h.await(`SELECT count(*) > 0 FROM ` + h.name + `.epochs`)
			}
		}},
		"others_wrote_on_without_the_witness": {"1", func(h history) (_, _ func()) {
			h.cutOff()
			asClient(h.T, h.url, `SELECT pg_sleep(4.8)`) // twelve heartbeats
			h.write()
			return h.write, h.settled
		}},
	}
	primary := pgtest.Server(t, "max_connections=200")
	heir := pgtest.Standby(t, primary, pglab.Async)
	pgtest.Standby(t, primary, pglab.Sync)
	var lost []func()
	after := map[string]func(){}
	for name, s := range stories {
		loses, then := s.story(history{t, primary.URL(heir) + "?search_path=" + name, name, primary, heir})
		lost, after[name] = append(lost, loses), then
	}
	awaitReceipt(t, primary, heir)
	heir.Link.Hold()
	for _, loses := range lost {
		loses()
	}
	primary.Kill()
	noError(t, heir.Promote(t.Context()))
	for name, s := range stories {
		after[name]()
		if got, err := pglab.Ask(t.Context(), heir.URL(), `SELECT count(*) FROM `+name+`.epochs`); got != s.epochs {
			t.Errorf("%s: %s epochs, want %s (%v)", name, got, s.epochs, err)
		}
	}
}

// Some hosted services refuse the functions of the WAL.
func TestWithoutTheTimelinesFunctions(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	primary := pgtest.Server(t)
	url := ownedDatabase(t, primary)
	superuser := strings.TrimSuffix(primary.URL(), "postgres") + "shop"
	asClient(t, superuser, `REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn(), pg_walfile_name(pg_lsn), pg_control_system() FROM PUBLIC`)
	writes := func(url string, epochs int64) {
		t.Helper()
		db := open(t, url, db.Options{Readers: 1})
		history{T: t}.writeWith(db)
		wantNumber(t, db, epochs, `SELECT count(*) FROM epochs`)
		noError(t, db.Close())
	}
	writes(url, 0)
	writes(superuser, 0)
	wantFindings(t, url)
	primary.Stop()
	noError(t, primary.Start(t.Context()))
	writes(url, 0)
	standby := pgtest.Standby(t, primary, pglab.Async)
	primary.Kill()
	noError(t, standby.Promote(t.Context()))
	for range 2 {
		writes(strings.Replace(url, primary.Addr(), standby.Addr(), 1), 1)
	}
}
