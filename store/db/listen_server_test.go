package db

import (
	"fmt"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db/postgres"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// belled is a server's DB with a bell, and an application beside it.
type belled struct {
	*testing.T
	db      *DB
	url     string // the application's
	tickets int
}

// openBelled has no timer that polls, so only the bell or the test admits a ticket.
func openBelled(t *testing.T, url, through string) *belled {
	b := &belled{T: t, url: url, db: open(t, through, Options{Heartbeat: time.Hour})}
	go b.db.keepPolling(t.Context(), b.db.followBell(t.Context(), oftenEnough), time.Hour)
	b.awaitArmed()
	return b
}

func (b *belled) insert() string {
	b.tickets++
	return fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('a', 'mail', '{}', 'mail:%d')`, b.tickets)
}

func (b *belled) await(what, condition string) {
	b.Helper()
	testrun.Wait{Every: 25 * time.Millisecond}.Await(b.T, what, func() bool { return askServer(b.T, b.url, `SELECT `+condition) == "t" })
}

// awaitArmed also lets the poll pass that follows the arming.
func (b *belled) awaitArmed() {
	b.Helper()
	b.await("the bell to be armed", `last_value = 0 FROM arrivals_bell`)
	time.Sleep(50 * time.Millisecond)
}

func (b *belled) awaitAdmitted() {
	b.Helper()
	b.await("the admission", `NOT EXISTS (SELECT FROM outbox WHERE seq = 0)`)
}

func (b *belled) wantHeard() {
	b.Helper()
	b.awaitArmed()
	askServer(b.T, b.url, b.insert())
	b.awaitAdmitted()
}

// startTimer adds the polls of a relay, until stop.
func (b *belled) startTimer() (stop func()) {
	ctx, stop := b.db.untilClosed(b.Context())
	go b.db.keepPolling(ctx, &serverBell{}, 20*time.Millisecond)
	return stop
}

func TestBellAnnouncesTickets(t *testing.T) {
	url := serverURL(t)
	b := openBelled(t, url, url)
	b.wantHeard()
	b.wantHeard()

	b.awaitArmed()
	askServer(t, url, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) SELECT 'b', 'mail', '{}', 'b' || n FROM generate_series(1, 2600) AS n`)
	b.awaitAdmitted() // in more batches than the bell asks for polls
}

// ringing is the channel and the payload of an arrival's notification.
var ringing = regexp.MustCompile(`comanda_\d+\x00ticket:mail\x00`)

// isNotification recognises the server's message of an arrival.
func isNotification(toServer bool, data []byte) bool {
	return !toServer && len(data) > 0 && data[0] == 'A' && ringing.Match(data)
}

func TestBellRingsOnceUntilItIsArmed(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	b := openBelled(t, url, p.URL())
	var heard atomic.Int32
	p.CutWhen(func(toServer bool, data []byte) bool {
		if isNotification(toServer, data) {
			heard.Add(int32(len(ringing.FindAll(data, -1))))
		}
		return false
	})
	release := p.Hold()
	askServer(t, url, `BEGIN;`+b.insert()+`; COMMIT; BEGIN;`+b.insert()+`; COMMIT; BEGIN;`+b.insert()+`; COMMIT`)
	release()
	b.awaitAdmitted()
	b.awaitArmed()
	if n := heard.Load(); n != 1 {
		t.Errorf("three commits sent %d notifications", n)
	}
}

func TestBellAfterALostConnection(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	b := openBelled(t, url, p.URL())
	p.Cut()
	askServer(t, url, b.insert())
	stop := b.startTimer()
	b.awaitAdmitted()
	stop()
	b.wantHeard()
}

func TestBellAfterASilentDeath(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	b := openBelled(t, url, p.URL())
	p.SwallowWhen(isNotification)
	askServer(t, url, b.insert())
	stop := b.startTimer()
	b.awaitAdmitted()
	stop()
	b.wantHeard()
}

func TestBellAfterItsRingerRollsBack(t *testing.T) {
	url := serverURL(t)
	b := openBelled(t, url, url)
	askServer(t, url, `BEGIN;`+b.insert()+`; SET CONSTRAINTS ALL IMMEDIATE; ROLLBACK;`+b.insert())
	stop := b.startTimer()
	b.awaitAdmitted()
	stop()
	b.wantHeard()
}

func TestBellFailsNoPreparedTransaction(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := pgtest.Server(t, "max_prepared_transactions=1").URL()
	b := openBelled(t, url, url)
	sendEach(t, url, `BEGIN`, b.insert(), `COMMIT`)
	b.awaitAdmitted()
	b.awaitArmed()
	sendEach(t, url, `BEGIN`, b.insert(), `PREPARE TRANSACTION 'one'`, `COMMIT PREPARED 'one'`)
	defer b.startTimer()()
	b.awaitAdmitted()
}

// sendEach sends statements one by one on one session, as a driver does.
func sendEach(t *testing.T, url string, statements ...string) {
	t.Helper()
	client, err := postgres.Client(url)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	client.SetMaxOpenConns(1)
	for _, text := range statements {
		if _, err := client.Exec(text); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
}
