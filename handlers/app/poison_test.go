package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// mailer is a relay beside a service that takes every ticket but those for which fails has an answer.
type mailer struct {
	*rig
	fails map[string]int // a status by the first letter of the aggregate; 200 is cut off
	added int
}

func withMailer(t *testing.T, name, settings string, test func(*mailer)) {
	t.Run(name, func(t *testing.T) {
		testrun.Slow(t, "a long simulated time")
		path := storetest.Path(t)
		synctest.Test(t, func(t *testing.T) {
			m := &mailer{rig: newRigOfEitherEngine(t), fails: map[string]int{}}
			m.db = pgtest.Address(t, path)
			if pgtest.On() {
				m.env.Disk.Heartbeat = 365 * 24 * time.Hour
			}
			m.serve()
			m.start("relay", "--retry-base", "1s", "--retry-budget", "7", "--config", m.write("app.toml", ownTable("mail", "send", "concurrency = 4", settings)))
			test(m)
		})
	})
}

func (m *mailer) serve() {
	l, err := m.listen("service.example:80")
	if err != nil {
		m.Fatal(err)
	}
	go func() { _ = http.Serve(l, m) }()
	m.Cleanup(func() { _ = l.Close() })
}

func (m *mailer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body map[string]string
	_ = json.NewDecoder(r.Body).Decode(&body)
	m.mu.Lock()
	defer m.mu.Unlock()
	if status := m.fails[body["order_id"][:1]]; status != 0 {
		w.Header().Set("Content-Length", "99")
		w.WriteHeader(status)
	}
}

func (m *mailer) answer(letter string, status int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fails[letter] = status
}

// add inserts n tickets, and lets some time pass. A # in the aggregate stands for the ticket's number.
func (m *mailer) add(n int, aggregate string, then time.Duration) {
	m.exec(fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		SELECT replace('%s', '#', '' || i), 'mail', '{}', 'mail:' || i FROM n`, m.added+1, m.added+n, aggregate))
	m.added += n
	time.Sleep(then)
}

func (m *mailer) stand(want string) {
	m.Helper()
	m.wantRows(`SELECT substr(aggregate_id, 1, 1), CASE status WHEN 'processing' THEN 'pending' ELSE status END, count(*) FROM outbox GROUP BY 1, 2 ORDER BY 1, 2`, want)
}

const sqlIsOffline = `SELECT count(offline_since) FROM targets`

func TestTicketThatCrashesTheService(t *testing.T) {
	withMailer(t, "alone", "", func(m *mailer) {
		m.answer("b", 500)
		m.add(1, "bad", 3*time.Minute)
		m.stand("b review 1")
		m.wantRows(`SELECT count(*) FROM attempts WHERE kind = 'send'`, "7")
		m.wantRows(sqlIsOffline, "0")
	})
	withMailer(t, "in order", "ordered = true", func(m *mailer) {
		m.answer("b", 500)
		m.add(9, "bad", 3*time.Minute)
		m.add(9, "good", 3*time.Second)
		m.stand("b pending 8; b review 1; g done 9")
	})
	withMailer(t, "several", "", func(m *mailer) {
		m.answer("b", 500)
		m.add(8, "bad#", time.Minute)
		m.stand("b pending 8")
		// A success closes the circuit breaker. From then on, jitter decides how soon each bad ticket spends its budget.
		m.add(3, "good#", 10*time.Second)
		m.wantRows(`SELECT count(*) FROM outbox WHERE status = 'done'`, "3")
		time.Sleep(3 * time.Minute)
		m.stand("b review 8; g done 3")
	})
	for name, bad := range map[string]struct {
		tickets   int
		aggregate string
	}{"one": {1, "bad"}, "many of one user": {60, "bad"}, "many users": {60, "bad#"}} {
		withMailer(t, name+" behind a proxy", "", func(m *mailer) {
			m.answer("b", 502)
			m.add(bad.tickets, bad.aggregate, 3*time.Minute)
			m.wantRows(sqlIsOffline, "1")
			m.add(3, "good#", 3*time.Minute)
			if bad.tickets == 1 { // too few to be taken for an outage, so it has spent its budget
				m.stand("b review 1; g done 3")
				return
			}
			m.stand(fmt.Sprintf("b pending %d; g done 3", bad.tickets))
		})
	}
	withMailer(t, "a user who goes on", "", func(m *mailer) {
		m.answer("b", 502)
		for range 40 {
			m.add(1, "bad", time.Second)
		}
		m.add(1, "good", 0)
		m.add(1, "bad", 20*time.Second)
		m.stand("b pending 41; g done 1")
	})
}

// Tickets keep coming during the outage. Only those that fail before it is known are charged.
func TestOutageOfOwnService(t *testing.T) {
	for _, c := range []struct {
		name, settings         string
		status, tickets, tried int
	}{{"500", "", 500, 60, 46}, {"503", "", 503, 60, 46}, {"503 for one ticket", "", 503, 1, 1}, {"refused", "", 0, 60, 12}, {"no keys", "key-ttl = '0s'", 503, 60, 18}} {
		withMailer(t, c.name, c.settings, func(m *mailer) {
			m.answer("a", c.status)
			if c.status == 0 {
				_ = m.listeners["service.example:80"].Close()
			}
			for range c.tickets {
				m.add(1, "a#", time.Second/10)
			}
			time.Sleep(5 * time.Minute)
			m.wantRows(sqlIsOffline, "1")
			m.wantRows(fmt.Sprintf(`SELECT count(DISTINCT ticket_id) FROM attempts HAVING count(DISTINCT ticket_id) > %d`, c.tried), "")
			if c.settings != "" {
				return
			}
			m.wantRows(`SELECT failures FROM outbox WHERE id > 4 AND failures > 0 OR status = 'review'`, "")
			m.answer("a", 0)
			if c.status == 0 {
				m.serve()
			}
			time.Sleep(70 * time.Second)
			m.stand(fmt.Sprint("a done ", c.tickets))
		})
	}
}

func TestAnswerThatIsCutOff(t *testing.T) {
	withMailer(t, "always", "", func(m *mailer) {
		m.answer("a", 200)
		m.add(6, "a#", 3*time.Minute)
		m.stand("a review 6")
		m.wantRows(`SELECT count(*) FROM outbox WHERE detail LIKE '%did not arrive whole%'`, "6")
		m.wantRows(sqlIsOffline, "0")
	})
	withMailer(t, "for a while", "", func(m *mailer) {
		m.answer("a", 200)
		m.add(1, "a", time.Second)
		m.answer("a", 0)
		time.Sleep(time.Minute)
		m.stand("a done 1")
	})
}
