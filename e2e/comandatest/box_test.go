package comandatest_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/enqueue"
)

const mailSettings = `effect.mail.url = "https://mail.example/send"`

func mail(key string) enqueue.Ticket {
	return enqueue.Ticket{Type: "mail", Key: key, AggregateID: "ana"}
}

func mailBy(do func(context.Context, queue.Ticket[any]) error) comandatest.Options {
	return comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{queue.NewEffect("mail", do, nil)}}}
}

func succeed(context.Context, queue.Ticket[any]) error { return nil }

// Time in a bubble passes only while all its goroutines wait, so any sleep of the kit would show.
func TestWorksInABubbleWithoutSleeping(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		requests := 0
		box := comandatest.Open(t, comandatest.Options{
			Settings: mailSettings + "\neffect.mail.rate = '1/m'\neffect.mail.key-ttl = '24h'",
			Services: http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests++ }),
		})
		later := mail("later")
		later.NotBefore = box.Now().Add(48 * time.Hour)
		box.Add(later)
		for _, point := range []string{"relay.claimed", "effect.before_send", "effect.after_send"} {
			box.Add(mail(point))
			box.CrashAt(point, 1)
			box.Drain()
			box.RequireDone(point)
		}
		box.Advance(48*time.Hour - time.Millisecond)
		box.Require("later", "pending")
		box.Advance(time.Millisecond)
		box.RequireDone("later")

		if requests != 5 {
			t.Errorf("got %d requests, want one for each ticket, and one repeat", requests)
		}
		// A start after a crash asks three times for the dead relay's lock, some milliseconds apart.
		if slept := time.Since(began); slept > 100*time.Millisecond {
			t.Errorf("slept for %s", slept)
		}
	})
}

func TestCrashLooksLikeAKill(t *testing.T) {
	t.Parallel()
	box := comandatest.Open(t, mailBy(succeed))
	box.Add(mail("one"))
	box.CrashAt("effect.before_send", 1)
	box.Drain()
	var uncleanStops, restores int
	err := box.DB().QueryRow(`SELECT (SELECT count(*) FROM unclean_stops), (SELECT count(*) FROM epochs)`).Scan(&uncleanStops, &restores)
	if err != nil || uncleanStops != 1 || restores != 0 {
		t.Errorf("got %d unclean stops and %d restores, want 1 and 0: %v", uncleanStops, restores, err)
	}
}

func TestOutageEndsAndCostsFewPasses(t *testing.T) {
	t.Parallel()
	requests := 0
	status := http.StatusServiceUnavailable
	box := comandatest.Open(t, comandatest.Options{
		Settings: mailSettings + "\neffect.mail.delivery = 'at-least-once'",
		Services: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requests++
			w.WriteHeader(status)
		}),
	})
	box.Add(mail("one"))
	box.Advance(30 * 24 * time.Hour)
	box.Require("one", "pending")
	if requests < 10 || requests > 100 {
		t.Errorf("a month's outage took %d requests", requests)
	}
	status = http.StatusOK
	box.Advance(2 * time.Minute)
	box.RequireDone("one")
}

func TestSettingsFindTheirFilesAndVariables(t *testing.T) {
	t.Parallel()
	var got string
	box := comandatest.Open(t, comandatest.Options{
		Settings: `effect.mail = { url-env = "MAIL_URL", token-file = "secrets/mail.token" }`,
		Files:    map[string]string{"secrets/mail.token": "made-up-token"},
		Environ:  []string{"MAIL_URL=https://mail.example/send"},
		Services: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			got = r.Host + r.URL.Path + " " + r.Header.Get("Authorization")
		}),
	})
	box.Add(mail("one"))
	box.Drain()
	if want := "mail.example/send Bearer made-up-token"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFailuresSayWhy(t *testing.T) {
	t.Parallel()
	failing := mailBy(func(context.Context, queue.Ticket[any]) error { return errors.New("no ink") })
	failing.Settings = `workflow.welcome.step = [{ name = "greet", effect = "mail" }]`
	panicking := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("a typo") })

	for _, c := range []struct {
		name string
		opt  comandatest.Options
		test func(*comandatest.Box)
		want string // a regular expression
	}{
		{"a ticket's story", failing, func(b *comandatest.Box) {
			b.Add(mail("one"))
			b.Drain()
			b.RequireDone("one")
		}, `"one" is pending, want done\n.*due in .*\n  attempt 1, send: unknown: no ink`},
		{"a run that has only started", failing, func(b *comandatest.Box) {
			b.Add(enqueue.Ticket{Type: "welcome", Key: "one", AggregateID: "ana"})
			b.Drain()
			b.RequireDone("one")
		}, `"one" is running, want completed\n.*\nstep greet: ticket 2, mail.*\n.*no ink`},
		{"no services", comandatest.Options{Settings: mailSettings}, func(b *comandatest.Box) {
			b.Add(mail("one"))
			b.Drain()
			b.RequireDone("one")
		}, `not sent.*Options.Services`},
		{"a panic in a handler", comandatest.Options{Settings: mailSettings, Services: panicking}, func(b *comandatest.Box) {
			b.Add(mail("one"))
			b.Drain()
		}, `mail.example/send panicked: a typo`},
		{"a mistyped key", failing, func(b *comandatest.Box) {
			b.Add(mail("one"))
			b.RequireDone("eno")
		}, `no ticket with the key "eno"; the newest have \["one"\]`},
		{"a crash that never comes", failing, func(b *comandatest.Box) {
			b.Add(mail("one"))
			b.CrashAt("effect.after_send", 2)
			b.Drain()
		}, `the crash at effect.after_send:2 has not happened`},
		{"no such crash point", failing, func(b *comandatest.Box) { b.CrashAt("after_send", 1) }, `no crash point "after_send"`},
		{"a stopped box", failing, func(b *comandatest.Box) {
			b.Stop()
			b.Drain()
		}, `call Start before Drain`},
		{"wrong settings", comandatest.Options{Settings: "\neffect.mail.uri = 1"}, nil, `start comanda: .*line 2`},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			said := failureOf(t, func(t testing.TB) { c.test(comandatest.Open(t, c.opt)) })
			if !regexp.MustCompile(c.want).MatchString(said) {
				t.Errorf("want %s in:\n%s", c.want, said)
			}
		})
	}
}

const childVariable = "COMANDATEST_CHILD"

// failInChild runs the calling test in a process of its own, since CrashAtEveryPoint fails a real *testing.T.
func failInChild(t *testing.T, test func(*testing.T)) (output string) {
	t.Helper()
	if os.Getenv(childVariable) != "" {
		test(t)
		t.SkipNow()
	}
	child := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
	child.Env = append(os.Environ(), childVariable+"=1")
	said, err := child.CombinedOutput()
	if err == nil {
		t.Fatalf("the test has passed:\n%s", said)
	}
	return string(said)
}

func TestCrashesExposeAFunctionThatIsNotIdempotent(t *testing.T) {
	t.Parallel()
	said := failInChild(t, testPaysOnce)
	failed := regexp.MustCompile(`--- FAIL: \w+/(\S+)`).FindAllStringSubmatch(said, -1)
	if len(failed) != 1 || failed[0][1] != "effect.after_send:1" || !strings.Contains(said, "paid 2 times") {
		t.Errorf("want one failure, after the send:\n%s", said)
	}
}

func TestScenarioWithoutACrashPointFails(t *testing.T) {
	t.Parallel()
	said := failInChild(t, func(t *testing.T) {
		comandatest.CrashAtEveryPoint(t, func(_ *testing.T, open func(comandatest.Options) *comandatest.Box) {
			open(mailBy(succeed)).Add(mail("never drained"))
		})
	})
	if !strings.Contains(said, "passes no crash point") {
		t.Error(said)
	}
}

func TestCrashesPlayEachPointOnce(t *testing.T) {
	t.Parallel()
	var plays []string
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		calls := 0
		box := open(mailBy(func(context.Context, queue.Ticket[any]) error {
			calls++
			return nil
		}))
		box.Add(mail("one"))
		box.Drain()
		box.RequireDone("one")
		_, point, _ := strings.Cut(t.Name(), "/")
		plays = append(plays, fmt.Sprint(point, " ", calls))
	})
	want := []string{" 1", "relay.claimed:1 1", "effect.before_send:1 1", "effect.after_send:1 2"}
	if !slices.Equal(plays, want) {
		t.Errorf("got the plays and calls %q, want %q", plays, want)
	}
}
