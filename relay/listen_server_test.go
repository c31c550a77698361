package relay

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// listeningRelay is a relay that reaches PostgreSQL through a proxy, and an application beside it.
type listeningRelay struct {
	*testing.T
	url     string // the application's
	db      *store.DB
	g       *relaytest.Gateway
	log     testrun.Log
	tickets int
}

// startListening shows cut all bytes between the relay and its server, as Proxy.CutWhen does.
func startListening(t *testing.T, cut func(toServer bool, data []byte) bool) *listeningRelay {
	pgtest.Long(t)
	t.Parallel()
	l := &listeningRelay{T: t, url: pgtest.URL(t) + "&sslmode=disable", g: relaytest.NewGateway()}
	proxy := pgtest.Proxy(t, l.url)
	proxy.CutWhen(cut)
	opt := db.Options{Readers: 2, Synchronous: "OFF", Log: slog.New(slog.NewTextHandler(&l.log, nil))}
	opt.Heartbeat = time.Hour // so that no beat finds the tickets
	var err error
	l.db, err = store.Open(t.Context(), proxy.URL(), opt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.db.Close() })
	relaytest.MarkReal(t, l.db, "test")
	remote := relaytest.Remote(l.g)
	remote.Concurrency = relaytest.SetWorkers
	startLoop(t, remoteRunner(t, l.db, remote, func(o *Options) { o.Listen = ListenEvery }))
	return l
}

func (l *listeningRelay) ask(text string) string {
	l.Helper()
	answer, err := pglab.Ask(l.Context(), l.url, text)
	if err != nil {
		l.Fatalf("%s: %v", text, err)
	}
	return answer
}

// wantDelivery has the application commit ten more tickets.
func (l *listeningRelay) wantDelivery() {
	l.Helper()
	l.ask(fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		SELECT 'O-' || n, 'test', '{}', 'test:O-' || n FROM generate_series(%d, %d) AS n`, l.tickets+1, l.tickets+10))
	// An idle process looks around every 15 s, and would find them then without any poll.
	testrun.Wait{Within: 10 * time.Second}.Await(l.T, "the first of them to be sent", func() bool {
		sent, _, _ := l.g.Seen()
		return sent > l.tickets
	})
	l.tickets += 10
	wantEachSentOnce(l.T, l.db, l.g, l.tickets)
}

func (l *listeningRelay) awaitListener() {
	l.Helper()
	testrun.Wait{Every: ListenEvery}.Await(l.T, "a listener to arm the bell", func() bool { return l.ask(`SELECT last_value FROM arrivals_bell`) == "0" })
}

// Some poolers refuse LISTEN. No setting makes a server do so, so the proxy misspells the word.
func TestTicketsGoWhenListenIsRefused(t *testing.T) {
	l := startListening(t, func(toServer bool, data []byte) bool {
		if toServer {
			copy(data, bytes.ReplaceAll(data, []byte("LISTEN "), []byte("LISTEM ")))
		}
		return false
	})
	testrun.Wait{Seen: l.log.String}.Await(t, "the warning", func() bool { return strings.Contains(l.log.String(), "can't listen") })
	l.wantDelivery()
	l.wantDelivery() // the first may have been found by the relay's start
}

// The listening connection alone breaks, and takes a notification with it.
func TestTicketsGoWhenTheListenerIsLost(t *testing.T) {
	lost := make(chan struct{})
	l := startListening(t, func(toServer bool, data []byte) bool {
		isNotification := !toServer && bytes.Contains(data, []byte("comanda_")) && data[0] == 'A'
		if isNotification {
			close(lost)
		}
		return isNotification
	})
	testrun.Await(t, "a notification to be cut off", func() bool { // one may come amid another answer, and pass
		l.awaitListener()
		l.wantDelivery()
		select {
		case <-lost:
			return true
		default:
			return false
		}
	})
	l.awaitListener()
	l.wantDelivery()
}
