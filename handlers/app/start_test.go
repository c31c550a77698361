package app_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/handlers/settings"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

const (
	here = "http://127.0.0.1:8080"

	tillSource = `[[source]]
name = "till"
signature = "none"
credit = false
own-sales = true
map = '{order_id: .id, customer_id: null, amount: "1.00", currency: "MXN", line_items: []}'
`
	// goingLive has one of each thing that a start records: real targets, a rule and a new source.
	goingLive = tillSource + `[[source]]
name = "web"
signature = "none"
credit = false
own-sales = true
map = '{order_id: .id, customer_id: null, amount: "1.00", currency: "MXN", line_items: []}'
[refund]
url = "http://gateway.example/refunds"
insecure-http = true
[effect.mail]
url = "http://gateway.example/mail"
insecure-http = true
[[rule]]
on = "refund.done"
ticket = "mail"
`
	missingModelToken = "[classify]\nurl = \"https://model.example/v1\"\nmodel = \"m\"\nlabels = [\"a\", \"b\"]\ntoken-file = \"missing.token\"\n"
)

// shopAtWork has a decided delivery, and a refund that waits for a relay.
func shopAtWork(t *testing.T) *rig {
	r := newRig(t)
	if err := os.Rename(storetest.File(t, "shop.db"), r.db); err != nil {
		t.Fatal(err)
	}
	r.standIn("gateway.example:80", `{"id":"re_1"}`)
	r.write("shop.toml", tillSource)
	stop := r.start("serve", "--no-relay")
	r.refundedOrder(here, "ORD-1")
	r.ask("POST", here+"/webhooks/till/orders", `{"id":"T-1","number":"7"}`)
	time.Sleep(time.Second)
	stop()
	return r
}

func (r *rig) goLive(command, settings string, more ...string) []string {
	r.write("shop.toml", settings)
	args := []string{command, "--shop", "centro"}
	if command == "serve" {
		args = append(args, "--admin-password-file", r.write("password", "a long enough passphrase"))
	}
	return append(args, more...)
}

func refuseWrites(table string) string {
	return `CREATE TRIGGER refuse BEFORE INSERT ON ` + table + ` BEGIN SELECT RAISE(ABORT, 'no more ` + table + `'); END`
}

func TestFailedStartChangesNothing(t *testing.T) {
	testrun.Slow(t, "starts many servers")
	for name, c := range map[string]struct {
		command, settings string
		args              []string
		sql               string // run on the file first
		code              int
		cause             string
	}{
		"one port under two spellings": {"serve", goingLive, []string{"--webhook-addr", "localhost:8080"}, "", 1, "can't listen on localhost:8080"},
		"a missing token of the model": {"serve", goingLive + missingModelToken, nil, "", 2, "token-file in [classify]"},
		"a missing secret":             {"serve", goingLive, []string{"--webhook-secret-file", "missing.secret"}, "", 2, "--webhook-secret-file"},
		"a missing certificate":        {"serve", goingLive, []string{"--tls-cert", "missing.pem", "--tls-key", "missing.key"}, "", 2, "missing.pem"},
		"a mapping that renames":       {"serve", strings.Replace(goingLive, "order_id: .id", "order_id: .number", 1), nil, "", 2, "would be decided a second time"},
		"sources that don't fit": {"serve", strings.ReplaceAll(goingLive[:strings.Index(goingLive, "[refund]")], "own-sales = true\n", ""), nil,
			`INSERT INTO targets (name, mode) VALUES ('other', 'real')`, 2, "own-sales"},
		"a real target left out": {"serve", goingLive, nil,
			`INSERT INTO targets (name, mode, url) VALUES ('centre', 'real', 'https://centre.example')`, 2, "sends its centre effects"},
		"the last write of a server": {"serve", goingLive, nil, refuseWrites("sources"), 1, "no more sources"},
		"the write of the password":  {"serve", goingLive, nil, refuseWrites("accounts"), 1, "no more accounts"},
		"the last write of a relay":  {"relay", goingLive, nil, refuseWrites("rules"), 1, "no more rules"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := shopAtWork(t)
				if c.sql != "" {
					r.exec(c.sql)
				}
				before := storetest.Contents(t, r.db)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				code := app.Main(ctx, append(r.goLive(c.command, c.settings, c.args...), "--db", r.db), r.env)
				if code != c.code || ctx.Err() != nil || !strings.Contains(r.log.String(), c.cause) {
					t.Errorf("exit code %d, want %d and %q at once:\n%s", code, c.code, c.cause, r.log.String())
				}
				if after := storetest.Contents(t, r.db); after != before {
					t.Error("the file has changed")
					for line := range strings.Lines(after) {
						if !strings.Contains(before, line) {
							t.Errorf("the file has gained %s", line)
						}
					}
				}
				if sent := r.requests(); sent != "" {
					t.Errorf("sent: %s", sent)
				}
				r.isFree()
			})
		})
	}
}

// The control: without a fault, the settings of the failed starts do record and send.
func TestGoodStartRecordsAndSends(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := shopAtWork(t)
		stop := r.start(r.goLive("serve", goingLive)...)
		time.Sleep(time.Minute)
		stop()
		got := r.command("sql", `SELECT (SELECT count(*) FROM targets WHERE mode = 'real') || ' real, ' || (SELECT count(*) FROM rules) || ' rule, ' ||
			(SELECT count(live_at) FROM sources) || ' live, ' || (SELECT count(*) FROM accounts) || ' account'`)
		if want := "2 real, 1 rule, 2 live, 1 account"; !strings.Contains(got, want) {
			t.Errorf("%s\nwant %s", got, want)
		}
		if sent := r.requests(); sent != "gateway.example /refunds\ngateway.example /mail" {
			t.Errorf("sent: %s", sent)
		}
	})
}

func TestWrongSettingMakesNoFile(t *testing.T) {
	for settings, args := range map[string][]string{goingLive: {"--webhook-addr", "localhost:8080"}, missingModelToken: nil} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			code := app.Main(ctx, append(r.goLive("serve", settings, args...), "--db", r.db), r.env)
			if _, err := os.Stat(r.db); code == 0 || err == nil {
				t.Errorf("exit code %d, and the file is there: %t\n%s", code, err == nil, r.log.String())
			}
		})
	}
}

// Settings that were made in code pass the same guards as those of a command line.
func TestNewGuardsItsListeners(t *testing.T) {
	for cause, c := range map[string]settings.ServeConfig{
		"--addr 0.0.0.0:8080 can be reached": {Addr: "0.0.0.0:8080"},
	} {
		r := newRig(t) // its network is in memory
		c.DB, c.Schedule, c.Batch, c.Lease, c.Workers = r.db, "@every 10s", 1, time.Minute, 1
		a, err := app.New(t.Context(), c, r.env)
		if err == nil {
			err = a.Close()
		}
		var usage *settings.UsageError
		if !errors.As(err, &usage) || !strings.Contains(err.Error(), cause) {
			t.Errorf("New returned %v, want %q", err, cause)
		}
		if _, err := os.Stat(r.db); err == nil {
			t.Errorf("%s: the database was made", cause)
		}
	}
}
