package app_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

func TestEffectHasRetriesOfItsOwn(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.write("shop.toml", hookTable+"key-ttl = \"24h\"\nretry-budget = 3\nretry-base = \"10ms\"\nretry-max = \"20ms\"")
		r.receiver(func(*http.Request) int { return http.StatusConflict })
		r.inGo(goEffect("call", alwaysFails, queue.EffectOptions{RetryBudget: 2, RetryBase: time.Millisecond, RetryMax: time.Millisecond}))
		r.start("relay", "--retry-base", "6h")
		r.insertHook()
		r.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('V', 'call', '{}', 'call:1')`)
		time.Sleep(10 * time.Second)
		r.wantRows(`SELECT status, (SELECT count(*) FROM attempts WHERE ticket_id = outbox.id) FROM outbox ORDER BY id`, "review 3; review 2")
	})
}

func alwaysFails(context.Context, rawTicket) error { return io.ErrUnexpectedEOF }

func TestWrongRetriesAreRefused(t *testing.T) {
	for table, want := range map[string]string{
		hookTable + `retry-budget = 0`:                          "retry-budget must be between 1 and 1000, not 0",
		hookTable + `retry-budget = "many"`:                     "retry-budget must be a whole number",
		hookTable + `retry-base = "soon"`:                       `retry-base must be a time between "1ms" and "24h", not "soon"`,
		hookTable + `retry-base = ""`:                           "retry-base is empty",
		hookTable + `retry-max = ""`:                            "retry-max is empty",
		hookTable + `keep = ""`:                                 `keep is empty: write a time such as "12h", or leave it out`,
		hookTable + `retry-max = "25h"`:                         `retry-max must be a time between "1ms" and "24h", not "25h"`,
		hookTable + `retry-max = "1s"`:                          "--retry-base is 5s, which is longer than the 1s of retry-max in [effect.hook]",
		hookTable + `retry-base = "7h"`:                         "retry-base in [effect.hook] is 7h0m0s, which is longer than the 6h0m0s of --retry-max",
		"[refund]\nurl = 'https://g.example'\nretry-max = '1h'": "only an [effect.NAME] has a retry-max of its own",
	} {
		r := newRig(t)
		r.write("shop.toml", table)
		wantRefusal(r, want)
	}
	for want, options := range map[string]queue.EffectOptions{
		"effect call: RetryBudget must be between 1 and 1000, not -1":  {RetryBudget: -1},
		"effect call: RetryMax must be between 5s and 24h":             {RetryMax: 25 * time.Hour},
		"effect call: RetryMax must be between 5s and 24h0m0s, not 1s": {RetryBase: 5 * time.Second, RetryMax: time.Second},
		"effect call: Retention must be between":                       {Retention: -time.Hour},
	} {
		r := newRig(t)
		r.inGo(goEffect("call", alwaysFails, options))
		wantRefusal(r, want)
	}
}

func wantRefusal(r *rig, want string) {
	r.Helper()
	a, err := app.Open(r.Context(), r.env, "relay", "--db", r.db)
	if err == nil {
		r.Errorf("it starts, want %q", want)
		_ = a.Close()
		return
	}
	if !strings.Contains(err.Error(), want) {
		r.Errorf("%v\nwant %q", err, want)
	}
}
