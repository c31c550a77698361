package db

import (
	"bytes"
	"context"
	"log/slog"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db/postgres"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// idler is a DB that listens through a proxy. It has no heartbeat, so its round trips are polls and a few probes.
type idler struct {
	*testing.T
	db    *DB
	proxy *pglab.Proxy
	bell  *serverBell
	log   testrun.Log
}

// anyNotification matches the server's message, whatever its payload.
var anyNotification = regexp.MustCompile(`comanda_\d+\x00[^\x00]*\x00`)

func isAnyNotification(toServer bool, data []byte) bool {
	return !toServer && len(data) > 0 && data[0] == 'A' && anyNotification.Match(data)
}

func openIdler(t *testing.T, url string) *idler {
	i := &idler{T: t, proxy: pgtest.Proxy(t, url)}
	i.db = open(t, i.proxy.URL(), Options{Heartbeat: time.Hour, Log: slog.New(slog.NewTextHandler(&i.log, nil))})
	return i
}

// listenIdle starts the polls as if the last work were long ago.
func (i *idler) listenIdle() {
	i.db.poll(i.Context(), 0)
	i.db.BetweenWrites(func() { i.db.others.workedAt = time.Now().Add(-postgres.IdleAfter) })
	i.bell = i.db.followBell(i.Context(), oftenEnough)
	go i.db.keepPolling(i.Context(), i.bell, 10*time.Millisecond)
}

// tripsBetweenIdlePolls counts the round trips in a time that holds one slow poll at most.
func (i *idler) tripsBetweenIdlePolls() int {
	before := i.proxy.Flights()
	time.Sleep(idlePoll * 9 / 10)
	return i.proxy.Flights() - before
}

func (i *idler) awaitSlowPoll() {
	i.Helper()
	testrun.Await(i.T, "the slow poll", func() bool { return i.bell.working.Load() && i.tripsBetweenIdlePolls() <= 1 })
}

func (i *idler) awaitFastPoll() {
	i.Helper()
	testrun.Await(i.T, "the fast poll", func() bool { return i.tripsBetweenIdlePolls() > 15 })
}

// housekeeping is a write that takes no sequence number.
func housekeeping(tx *Tx) error { return tx.Do(`UPDATE relay_state SET touched = touched + 1`) }

func work(tx *Tx) error {
	_, err := tx.Seq()
	if err != nil {
		return err
	}
	return housekeeping(tx)
}

// processName matches the payload of an announcement.
var processName = regexp.MustCompile(`[A-Z2-7]{26}`)

// isAnnouncement recognises the client's messages that prepare or send one.
func isAnnouncement(data []byte) bool {
	return bytes.Contains(data, []byte("pg_notify")) || processName.Match(data)
}

func TestPollSlowsDownWithoutWork(t *testing.T) {
	url := serverURL(t)
	i := openIdler(t, url)
	other := open(t, url, Options{})
	i.listenIdle()
	i.awaitSlowPoll()

	update(t, other, housekeeping) // every idle relay does some
	if !i.db.poll(t.Context(), 0).isIdle {
		t.Error("a commit without a sequence number counts as work")
	}
	update(t, other, work)
	i.awaitFastPoll()
}

func TestFastPollReturnsWhenTheListenerIsCutOff(t *testing.T) {
	i := openIdler(t, serverURL(t))
	i.listenIdle()
	i.awaitSlowPoll()
	i.proxy.SwallowWhen(isAnyNotification) // the next probe, and all that follows on that connection
	testrun.Await(t, "the silence to be noticed", func() bool { return !i.bell.working.Load() })
	i.awaitSlowPoll() // on a new session
}

// The proxy plays a pooler that accepts LISTEN and drops notifications: it gives each the type of a message that is ignored.
func TestPollStaysFastWhenNotificationsAreDropped(t *testing.T) {
	i := openIdler(t, serverURL(t))
	var drops atomic.Bool
	i.proxy.CutWhen(func(toServer bool, data []byte) bool {
		if drops.Load() && len(data) > 5 && isAnyNotification(toServer, data) {
			size := int(data[4]) + 1
			copy(data[5:size], "M"+strings.Repeat("-", size-8)+"\x00\x00")
			data[0] = 'N'
		}
		return false
	})
	i.listenIdle()
	i.awaitSlowPoll()
	drops.Store(true)
	testrun.Await(t, "the silence to be noticed", func() bool { return !i.bell.working.Load() })
	testrun.Wait{Seen: i.log.String}.Await(t, "the warning", func() bool { return strings.Contains(i.log.String(), "no notification arrives") })
	i.awaitFastPoll()
}

// No timer polls here, so only a notification can tell of a commit.
func TestWorkIsAnnounced(t *testing.T) {
	url := serverURL(t)
	// It does not poll, since a periodic poll would find the work without any announcement.
	b := &belled{T: t, url: url, db: open(t, url, Options{Heartbeat: time.Hour})}
	bell := b.db.followBell(t.Context(), oftenEnough)
	b.awaitArmed()
	hasRung := func() bool {
		select {
		case <-bell.rung:
			return true
		default:
			return false
		}
	}
	testrun.Await(t, "the poll that follows the arming", hasRung)
	for name, commit := range map[string]func(*DB) error{
		"a transaction": func(db *DB) error { return db.Update(context.Background(), work) },
		"an optimistic transaction": func(db *DB) error {
			update(t, db, housekeeping) // a session's first write is never optimistic
			return db.UpdateOptimistic(context.Background(), nil, work)
		},
	} {
		command := open(t, url, Options{MustExist: true})
		if err := commit(command); err != nil {
			t.Fatal(err)
		}
		if err := command.Close(); err != nil {
			t.Fatal(err)
		}
		testrun.Await(t, "the news of "+name, hasRung)
	}
}

func TestSteadyWorkIsAnnouncedOnce(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	var sent atomic.Int32
	db := open(t, p.URL(), Options{Heartbeat: time.Hour})
	p.CutWhen(func(toServer bool, data []byte) bool {
		if toServer && processName.Match(data) {
			sent.Add(1)
		}
		return false
	})
	const commits = 20
	for range commits {
		update(t, db, work)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if n := sent.Load(); n == 0 || n > commits/4 { // a stall of the machine is a pause too
		t.Errorf("%d commits sent %d notifications", commits, n)
	}
}

// No ticket is admitted by this process, so only the probe can find that the bell has lost its ring.
func TestProbeArmsASilentBell(t *testing.T) {
	url := serverURL(t)
	b := openBelled(t, url, url)
	askServer(t, url, `BEGIN;`+b.insert()+`; SET CONSTRAINTS ALL IMMEDIATE; ROLLBACK`)
	b.wantHeard()
}
