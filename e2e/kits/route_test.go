//go:build linux

package kits

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/pglab"
)

// These cases sign their requests by hand.

func testRepeat(t *testing.T, r *rig) {
	first := sign(secret, time.Now(), callOf("write", "repeat", object{"value": "first"}))
	r.app.send(first).want(t, 200, "done", `"first"`)
	r.app.send(first).want(t, 200, "done", `"first"`) // a replay
	r.app.call("repeat", object{"value": "second"}).want(t, 200, "done", `"first"`)
	r.app.lookUp("repeat").want(t, 200, "done", `"first"`)
	r.wantWrites(t, "repeat", 1)
}

func testConcurrentRepeats(t *testing.T, r *rig) {
	apps := []*application{r.app, r.startApp(t)}
	defer apps[1].kill()
	for _, c := range []struct {
		end, outcome   string
		status, writes int
	}{{"return", "done", 200, 1}, {"reject", "rejected", 422, 0}} {
		key := "concurrent-" + c.end
		reached, release := r.hold(t, "after the write", key)
		var replies []<-chan reply
		for i := range 6 {
			replies = append(replies, inBackground(func() reply { return apps[i%2].call(key, object{"end": c.end, "value": i}) }))
		}
		receive(t, reached, "the function")
		r.awaitBlocked(t)
		release()
		for _, pending := range replies {
			got := <-pending
			got.want(t, c.status, c.outcome, r.app.lookUp(key).body)
		}
		r.wantWrites(t, key, c.writes)
	}
}

func testRejection(t *testing.T, r *rig) {
	r.app.call("no", object{"end": "reject"}).want(t, 422, "rejected", "sold out")
	r.app.call("no", nil).want(t, 422, "rejected", "sold out")
	r.app.lookUp("no").want(t, 200, "rejected", "sold out")
	r.wantWrites(t, "no", 0)
}

// A failure leaves nothing, so the key still works once the function is mended.
func testFailures(t *testing.T, r *rig) {
	for _, c := range []struct {
		key     string
		payload object
		says    string
	}{
		{"throw", object{"end": "throw"}, "out of order"},
		{"set", object{"end": "set"}, "JSON"},
		{"nan", object{"end": "nan"}, "JSON"},
		{"large", object{"value": strings.Repeat("ñ", 32<<10)}, "64 KiB"},
	} {
		r.app.call(c.key, c.payload).want(t, 500, "", c.says)
		r.wantWrites(t, c.key, 0)
		r.app.call(c.key, nil).want(t, 200, "done", "null")
		r.wantWrites(t, c.key, 1)
	}
}

// PostgreSQL gives up the whole transaction at a failed statement, and SQLite only that statement.
func testSwallowedError(t *testing.T, r *rig) {
	got := r.app.call("swallow", object{"last": "INSERT INTO accounts VALUES ('nobody', NULL)"})
	if r.isSQLite {
		got.want(t, 200, "done", "")
		r.wantWrites(t, "swallow", 1)
		return
	}
	got.want(t, 500, "", "")
	r.app.lookUp("swallow").want(t, 200, "absent", "")
	r.wantWrites(t, "swallow", 0)
}

// The role has no privilege, and the path lacks comanda_calls.
func testTenant(t *testing.T, r *rig) {
	e2etest.Must(pglab.Ask(t.Context(), r.server.URL(), strings.ReplaceAll("CREATE ROLE @_tenant; GRANT @_tenant TO @", "@", r.name)))(t)
	for key, setting := range map[string]string{"tenant-role": "ROLE " + r.name + "_tenant", "tenant-path": "search_path = nowhere"} {
		r.app.call(key, object{"last": "SET LOCAL " + setting}).want(t, 200, "done", "")
		r.app.lookUp(key).want(t, 200, "done", "")
		r.wantWrites(t, key, 1)
	}
}

// A function that ends the transaction itself writes at most once, and no response denies a write that stands.
func testOwnTransaction(t *testing.T, r *rig) {
	for _, c := range []struct {
		key            string
		payload        object
		status, writes int
		outcome, found string
	}{
		{"commit", object{"last": "COMMIT"}, 200, 1, "done", "done"},
		{"commit-throw", object{"last": "COMMIT", "end": "throw"}, 500, 1, "", "unclear"},
		{"commit-reject", object{"last": "COMMIT", "end": "reject"}, 500, 1, "", "unclear"},
		{"rollback", object{"last": "ROLLBACK"}, 500, 0, "", "unclear"},
		{"rollback-write", object{"first": "ROLLBACK"}, 500, 1, "", "unclear"},
	} {
		t.Run(c.key, func(t *testing.T) {
			for range 2 {
				r.app.call(c.key, c.payload).want(t, c.status, c.outcome, "")
			}
			r.app.lookUp(c.key).want(t, 200, c.found, "")
			r.wantWrites(t, c.key, c.writes)
		})
	}
}

func testSignature(t *testing.T, r *rig) {
	now, body := time.Now(), callOf("write", "forged", object{"value": 1})
	altered, redated, unsigned := sign(secret, now, body), sign(secret, now.Add(-time.Hour), body), sign(secret, now, body)
	altered.body = callOf("write", "forged", object{"value": 2})
	redated.header.Set("Webhook-Timestamp", fmt.Sprint(now.Unix()))
	unsigned.header.Del("Webhook-Signature")
	other := base64.StdEncoding.EncodeToString(bytes.Repeat([]byte("x"), 32))
	for _, sent := range []request{altered, redated, unsigned, sign(other, now, body), sign(other, now, lookupOf("forged"))} {
		r.app.send(sent).want(t, 401, "", "same secret")
	}
	for _, off := range []time.Duration{-10 * time.Minute, 10 * time.Minute} {
		r.app.send(sign(secret, now.Add(off), body)).want(t, 401, "", "clocks")
	}
	r.wantWrites(t, "forged", 0)
	await(t, r.appRows, "0", "SELECT count(*) FROM comanda_calls WHERE key = 'forged'")
}

// The kit's limit is above those of express.json() and Django.
func testLargeBody(t *testing.T, r *rig) {
	r.app.call("3MiB", object{"padding": strings.Repeat("x", 3<<20)}).want(t, 200, "done", "")
	r.app.call("4MiB", object{"padding": strings.Repeat("x", 4<<20)}).want(t, 413, "", "4 MiB")
	r.wantWrites(t, "3MiB", 1)
	r.wantWrites(t, "4MiB", 0)
}

func testLookupWaits(t *testing.T, r *rig) {
	reached, release := r.hold(t, "after the write", "held")
	called := inBackground(func() reply { return r.app.call("held", object{"value": 7}) })
	receive(t, reached, "the function")
	found := inBackground(func() reply { return r.app.lookUp("held") })
	r.awaitBlocked(t)
	release()
	(<-found).want(t, 200, "done", "7")
	(<-called).want(t, 200, "done", "7")
	r.wantWrites(t, "held", 1)
}

func testFence(t *testing.T, r *rig) {
	now := time.Now()
	at := func(seconds time.Duration, body []byte) reply {
		return r.app.send(sign(secret, now.Add(seconds*time.Second), body))
	}
	for _, function := range []string{"write", "external"} {
		key := "fence-" + function
		call := callOf(function, key, nil)
		at(-20, lookupOf(key)).want(t, 200, "absent", "")
		at(-21, call).want(t, 503, "", "lookup")
		at(-10, lookupOf(key)).want(t, 200, "absent", "")
		at(-30, lookupOf(key)).want(t, 200, "absent", "") // a late lookup must not move the fence back
		at(-9, callOf("write", key, object{"end": "throw"})).want(t, 500, "", "")
		at(-11, call).want(t, 503, "", "lookup")
		r.wantWrites(t, key, 0)
		at(-9, call).want(t, 200, "done", "")
		at(-21, call).want(t, 200, "done", "")
	}
	r.wantWrites(t, "fence-write", 1)
}

func testExternal(t *testing.T, r *rig) {
	call := func(key string, payload object) reply { return r.app.signed(callOf("external", key, payload)) }
	reached, release := r.hold(t, "outside", "mail")
	slow := inBackground(func() reply { return call("mail", object{"value": "slow"}) })
	first := receive(t, reached, "the function")
	r.app.lookUp("mail").want(t, 200, "unclear", "")

	var runs atomic.Int64
	r.atPoints(func(v visit) {
		if v.key == first.key && v.key == "mail" {
			runs.Add(1)
		}
	})
	call("mail", object{"end": "throw"}).want(t, 500, "", "out of order")
	r.app.lookUp("mail").want(t, 200, "unclear", "")
	call("mail", object{"value": "quick"}).want(t, 200, "done", "quick")
	release()
	(<-slow).want(t, 200, "done", "quick")
	call("mail", nil).want(t, 200, "done", "quick")
	r.app.lookUp("mail").want(t, 200, "done", "quick")
	if runs.Load() != 2 {
		t.Errorf("the function has run %d more times with its key, want 2", runs.Load())
	}

	call("bounce", object{"end": "reject"}).want(t, 422, "rejected", "sold out")
	r.app.lookUp("bounce").want(t, 200, "rejected", "sold out")
}

// On SQLite a hung function has the file's write lock until its process ends.
func testHungFunction(t *testing.T, r *rig) {
	impatient := r.startApp(t, "HUNG_MS=2000")
	defer impatient.kill()
	reached, release := r.hold(t, "before the function", "hung")
	hung := inBackground(func() reply { return impatient.call("hung", object{"value": "hung"}) })
	receive(t, reached, "the function")
	if r.isSQLite {
		impatient.kill()
	}
	r.app.call("hung", object{"value": "repeat"}).want(t, 200, "done", "repeat")
	release()
	if got := <-hung; !r.isSQLite {
		got.want(t, 500, "", "")
		impatient.lookUp("hung").want(t, 200, "done", "repeat") // the process has survived
	}
	r.wantWrites(t, "hung", 1)
}

// The function's own transaction would be BEGIN, its INSERT and COMMIT.
func testStatements(t *testing.T, r *rig) {
	log, role := r.appLog.String, "app"
	if !r.isSQLite {
		log, role = r.server.Log, r.name
		e2etest.Must(pglab.Ask(t.Context(), r.server.URL(), "ALTER ROLE "+role+" SET log_statement = 'all'"))(t)
		defer pglab.Ask(t.Context(), r.server.URL(), "ALTER ROLE "+role+" RESET log_statement")
	}
	app := r.startApp(t)
	defer app.kill()
	logged := len(log())
	app.call("counted", nil).want(t, 200, "done", "")
	app.kill() // its log is then complete

	var verbs []string
	for _, line := range regexp.MustCompile(`(?m)^`+role+` LOG:  (?:statement|execute \S+): (.*)`).FindAllStringSubmatch(log()[logged:], -1) {
		for statement := range strings.SplitSeq(line[1], ";") {
			verb, _, _ := strings.Cut(strings.TrimSpace(statement), " ")
			verbs = append(verbs, verb)
		}
	}
	verbs = verbs[max(0, slices.Index(verbs, "BEGIN")):] // a new connection sets its time zone
	t.Log(verbs)
	isOneTransaction := len(verbs) > 3 && verbs[0] == "BEGIN" && slices.Index(verbs, "COMMIT") == len(verbs)-1
	if !isOneTransaction || len(verbs) > 3+4 {
		t.Errorf("the step has run %v, want one transaction with at most four statements of the kit", verbs)
	}
}

// More calls hang than a pool has connections. Django has no pool, and on SQLite one call holds the whole file.
func testCrowdedRoute(t *testing.T, r *rig) {
	const calls = 20
	var hanging atomic.Int64
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	defer release()
	r.atPoints(func(v visit) {
		if v.note == "crowd" && v.point == "before the function" {
			hanging.Add(1)
			<-released
		}
	})
	var replies []<-chan reply
	for i := range calls {
		replies = append(replies, inBackground(func() reply { return r.app.call(fmt.Sprint("crowd-", i), object{"note": "crowd"}) }))
	}
	e2etest.Patiently(nil).Await(t, "calls to hang", func() bool { return hanging.Load() >= 5 })
	for range calls { // the other calls arrive meanwhile
		r.order(t, add("write", "beside-the-crowd", nil))
	}
	if r.argv[0] == "node" && hanging.Load() != 5 {
		t.Errorf("%d calls have a connection, want 5", hanging.Load())
	}
	release()
	for _, pending := range replies {
		(<-pending).want(t, 200, "done", "")
	}
	r.wantWrites(t, "crowd", calls)
}

// PostgreSQL would take these keys, and `comanda dev` would not.
func testBadKeys(t *testing.T, r *rig) {
	for i, key := range []string{"refund:1", "comanda.step:a:b:0", "two\nlines", strings.Repeat("k", 1001)} {
		r.app.call(fmt.Sprint("bad-key-", i), object{"tickets": []object{add("write", key, nil)}}).want(t, 500, "", "is invalid")
	}
}
