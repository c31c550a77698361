package dev_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/e2e/commands"
	"comanda/e2e/internal/e2etest"
	"comanda/handlers/app"
	"comanda/schema/jq"
	"comanda/store/lab/testrun"
)

func TestMain(m *testing.M) { os.Exit(e2etest.Main(m)) }

// running is one `comanda dev` in this process.
type running struct {
	t        *testing.T
	url      string // "" if it has not started
	settings string // the file's path
	log      testrun.Log
	code     chan int
	stop     context.CancelFunc
}

type start struct {
	settings string
	files    map[string]string // beside the settings
	environ  []string
	flags    []string
}

func (s start) try(t *testing.T) *running {
	dir := t.TempDir()
	d := &running{t: t, settings: filepath.Join(dir, "comanda.toml"), code: make(chan int, 1)}
	e2etest.WriteText(t, d.settings, s.settings)
	for name, text := range s.files {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	ctx, stop := context.WithCancel(context.Background())
	d.stop = stop
	stdout, toStdout := io.Pipe()
	env := app.Env{Stdout: toStdout, Stderr: &d.log, Environ: append([]string{}, s.environ...), Lab: commands.Lab()}
	go func() {
		d.code <- app.Main(ctx, append([]string{"dev", "--addr", "127.0.0.1:0", "--config", d.settings}, s.flags...), env)
		_ = toStdout.Close() // that of a pipe has no error
	}()
	line, _ := bufio.NewReader(stdout).ReadBytes('\n') // without a line it has ended
	var ready struct{ URL string }
	_ = json.Unmarshal(line, &ready)
	d.url = ready.URL
	t.Cleanup(func() {
		stop()
		if d.url == "" {
			return
		}
		if code := <-d.code; code != 0 || t.Failed() {
			t.Errorf("it exits with %d:\n%s", code, d.log.String())
		}
		database := regexp.MustCompile(`db=(\S+)`).FindStringSubmatch(d.log.String())[1]
		if _, err := os.Stat(filepath.Dir(filepath.Dir(database))); err == nil {
			t.Errorf("the folder of %s is left", database)
		}
	})
	return d
}

func (s start) must(t *testing.T) *running {
	t.Helper()
	d := s.try(t)
	if d.url == "" {
		t.Fatalf("it does not start: %s", d.log.String())
	}
	return d
}

func (s start) isRefused(t *testing.T, says string) {
	t.Helper()
	d := s.try(t)
	if d.url != "" || <-d.code == 0 || !strings.Contains(d.log.String(), says) {
		t.Errorf("want a refusal with %q, got %s", says, d.log.String())
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// call requires a status, and returns the body. Each request has a token that no server knows.
func (d *running) call(method, path, body string, status int, headers ...string) string {
	d.t.Helper()
	headers = append([]string{"Content-Type", "application/json", "Authorization", "Bearer any"}, headers...)
	response, text := e2etest.Ask(d.t, method, d.url+strings.TrimPrefix(path, d.url), body, headers...)
	if response.StatusCode != status {
		d.t.Fatalf("%s %s: want %d, got %d %s", method, path, status, response.StatusCode, text)
	}
	return text
}

func (d *running) post(path string) string {
	d.t.Helper()
	return d.call(http.MethodPost, path, "", http.StatusOK)
}

// now is the time of the clock, in whole seconds.
func (d *running) now() time.Time {
	d.t.Helper()
	var response struct{ Now time.Time }
	if err := json.Unmarshal([]byte(d.post("/dev/drain")), &response); err != nil {
		d.t.Fatal(err)
	}
	return response.Now
}

// advance moves the clock through much work. On a slow machine one request ends before that is done, and the next goes on.
func (d *running) advance(by time.Duration) {
	d.t.Helper()
	goal := d.now().Add(by)
	for by > 0 {
		began := time.Now()
		response, text := e2etest.Ask(d.t, http.MethodPost, d.url+"/dev/advance?by="+by.String(), "")
		if response.StatusCode == http.StatusOK {
			return
		}
		left := goal.Sub(d.now())
		hasMoved := by-left > time.Since(began)+time.Second // the clock also runs by itself
		if response.StatusCode != http.StatusGatewayTimeout || !hasMoved {
			d.t.Fatalf("an advance by %s: got %d %s", by, response.StatusCode, text)
		}
		by = left
	}
}

func (d *running) add(effect, key, payload string) {
	d.t.Helper()
	d.call(http.MethodPost, "/api/tickets", fmt.Sprintf(`{"effect_type":%q,"idempotency_key":%q,"aggregate_id":%[2]q,"payload":%s}`, effect, key, payload), 201)
	d.post("/dev/drain")
}

// read returns the value at some members and indexes of a response, as text.
func (d *running) read(path, members string) string {
	d.t.Helper()
	value := e2etest.Must(jq.Decode([]byte(d.call(http.MethodGet, path, "", http.StatusOK))))(d.t)
	for member := range strings.SplitSeq(members, ".") {
		if list, isList := value.([]any); isList && len(list) > 0 && member == "0" {
			value = list[0]
			continue
		}
		object, _ := value.(map[string]any)
		value = object[member]
	}
	return fmt.Sprint(value)
}

func (d *running) wants(path, members, want string) {
	d.t.Helper()
	if got := d.read(path, members); !strings.Contains(got, want) {
		d.t.Errorf("%s has %s at %s, want %s", path, got, members, want)
	}
}

func runOf(key string) string { return "/api/runs?key=" + key }

func ticketOf(key string) string { return "/api/tickets?order_id=" + key }

// paymentGuide has the settings of "Take a payment": the checkout, the refund and the webhook. The callback gets a stated response.
func paymentGuide(t *testing.T, withWebhook bool) start {
	blocks := regexp.MustCompile("(?s)```toml[^\n]*\n(.*?)```").FindAllStringSubmatch(e2etest.ReadText(t, "../../../handlers/manual/payment.md"), -1)
	settings := blocks[0][1] + blocks[1][1]
	if withWebhook {
		settings += blocks[2][1]
	}
	return start{settings: settings, flags: []string{"--responses", `{"order.ended":{}}`}}
}

// order returns the address of the checkout's page.
func (d *running) order(key string) string {
	d.t.Helper()
	d.add("checkout", key, `{"name":"<b>Mug","amount":8000,"currency":"usd","back":"http://127.0.0.1:1/back/{CHECKOUT_SESSION_ID}","ordered_at":1800000000}`)
	return d.read(runOf(key), "items.0.results.session.url")
}
