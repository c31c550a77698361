package walk

import (
	"bufio"
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	secret   = "whsec_0123456789abcdef0123456789abcdef"
	patience = 30 * time.Second
)

// box is the program on its file, as its users reach it: over HTTP and by its commands.
type box struct {
	t       *testing.T
	world   *world
	exe     string
	dir     string
	url     string
	server  *exec.Cmd
	ended   chan struct{} // closed when the server's log has ended
	killed  bool
	client  *http.Client
	started func()

	firstDay  string
	startedAt time.Time
}

func newBox(t *testing.T, exe string, w *world) *box {
	b := &box{t: t, world: w, exe: exe, dir: t.TempDir(), firstDay: time.Now().Format(time.DateOnly),
		client: &http.Client{Transport: &http.Transport{}, Timeout: patience}}
	b.save("secret", secret)
	b.save("token", "made:up")
	t.Cleanup(func() {
		if b.server != nil {
			b.kill()
			b.reap()
		}
	})
	return b
}

func (b *box) save(name, text string) {
	if err := os.WriteFile(filepath.Join(b.dir, name), []byte(text), 0o600); err != nil {
		b.t.Fatal(err)
	}
}

const (
	gatewaySettings = `
[refund]
preset = "stripe"
url = "WORLD"
token-file = "token"
lookup-grace = "0s"
rate = "0"
`
	otherSettings = `
[inventory]
url = "WORLD/take"
lookup-url = "WORLD/take?key={key}"
lookup-grace = "0s"
rate = "0"

[release]
url = "WORLD/release"
lookup-url = "WORLD/release?key={key}"
lookup-grace = "0s"
rate = "0"

[[source]]
name = "stripe"
preset = "stripe"
url = "WORLD"
secret-file = "secret"
token-file = "token"
unknown = "review"

[[source]]
name = "woo"
preset = "woocommerce"
url = "WORLD"
secret-file = "secret"
token-file = "token"
unknown = "review"

[[source]]
name = "kiosk"
signature = "woocommerce"
secret-file = "secret"
payment-ids = true
credit = false
map = '''
{ order_id: .id, customer_id: null, amount: .total, currency: "MXN", given_back: .back,
  refs: { payment, gateway: "stripe" }, line_items: .lines }'''
`
)

// configure writes the settings for the next start. Without a gateway, refunds are simulated.
func (b *box) configure(gateway bool) {
	settings := otherSettings
	if gateway {
		settings = gatewaySettings + settings
	}
	b.save("comanda.toml", strings.ReplaceAll(settings, "WORLD", b.world.url))
}

func (b *box) command(words ...string) *exec.Cmd {
	cmd := exec.Command(b.exe, words...)
	cmd.Dir = b.dir
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "COMANDA_") })
	return cmd
}

// start returns once the server's log names its address.
func (b *box) start() {
	b.startedAt = time.Now()
	b.server = b.command("serve", "--addr", "127.0.0.1:0", "--log-format", "json", "--on-line-failure", "compensate", "--retry-base", "10s")
	log, err := b.server.StderrPipe()
	if err == nil {
		err = b.server.Start()
	}
	if err != nil {
		b.t.Fatal(err)
	}
	listens, ended := make(chan string, 1), make(chan struct{})
	var said strings.Builder
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(log); lines.Scan(); {
			var entry struct{ Msg, URL string }
			if json.Unmarshal(lines.Bytes(), &entry) == nil && entry.Msg == "listening" {
				listens <- entry.URL
				break
			}
			fmt.Fprintln(&said, lines.Text())
		}
		_, _ = io.Copy(io.Discard, log)
	}()
	b.ended, b.killed = ended, false
	b.world.meanwhile(func() {
		select {
		case b.url = <-listens:
		case <-ended:
			b.t.Fatalf("the server did not start:\n%s", &said)
		case <-time.After(patience):
			b.t.Fatal("the server does not listen")
		}
	})
}

func (b *box) kill() {
	b.killed = true
	_ = b.server.Process.Kill()
}

// stop ends the server in good order, which a restore needs.
func (b *box) stop() {
	if b.server.Process.Signal(syscall.SIGTERM) != nil {
		b.kill()
	}
	b.reap()
}

// reap waits for the end of the server.
func (b *box) reap() {
	b.world.meanwhile(func() {
		<-b.ended
		_ = b.server.Wait()
	})
	b.server = nil
	b.client.CloseIdleConnections()
}

// run runs a command beside the server, and returns its output and whether it succeeded.
func (b *box) run(words ...string) (said string, succeeded bool) {
	var out, problems bytes.Buffer
	var err error
	cmd := b.command(words...)
	cmd.Stdout, cmd.Stderr = &out, &problems
	b.world.meanwhile(func() { err = cmd.Run() })
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		b.t.Fatal(err)
	}
	if out.Len() == 0 {
		return problems.String(), err == nil
	}
	return out.String(), err == nil
}

func (b *box) mustRun(words ...string) string {
	said, succeeded := b.run(words...)
	if !succeeded {
		b.t.Fatalf("comanda %s: %s", strings.Join(words, " "), said)
	}
	return said
}

// days are those on which the program has run.
func (b *box) days() []string {
	return slices.Compact([]string{b.firstDay, time.Now().Format(time.DateOnly)})
}

// answer is the program's.
type answer struct {
	status int
	body   []byte
}

func (a answer) taken() bool    { return a.status/100 == 2 }
func (a answer) String() string { return fmt.Sprintf("%d %s", a.status, bytes.TrimSpace(a.body)) }

// request starts a killed server again and repeats itself, as every sender must.
func (b *box) request(method, path string, body []byte, headers map[string]string) (a answer) {
	for {
		if b.killed {
			b.reap()
			b.start()
			b.started()
		}
		r, err := http.NewRequest(method, b.url+path, bytes.NewReader(body))
		if err != nil {
			b.t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/json")
		for name, value := range headers {
			r.Header.Set(name, value)
		}
		b.world.meanwhile(func() {
			var response *http.Response
			if response, err = b.client.Do(r); err == nil {
				defer response.Body.Close()
				a.status = response.StatusCode
				a.body, err = io.ReadAll(response.Body)
			}
		})
		switch {
		case err == nil && a.status < 500:
			return a
		case !b.killed:
			b.t.Fatalf("%s %s %s: %v, %v", method, path, body, a, err)
		}
	}
}

func (b *box) send(method, path string, body object) answer {
	text, _ := json.Marshal(body)
	return b.request(method, path, text, nil)
}

func (b *box) post(path string, body object) answer { return b.send(http.MethodPost, path, body) }

// get reads a document, and reports whether there is one.
func (b *box) get(path string, into any) bool {
	a := b.request(http.MethodGet, path, nil, nil)
	if a.taken() {
		b.decode(a.body, into)
	}
	return a.taken()
}

func (b *box) decode(text []byte, into any) {
	if err := json.Unmarshal(text, into); err != nil {
		b.t.Fatalf("%v: %s", err, text)
	}
}

// items reads a list that fits into one page. Its path ends in ? or &.
func items[T any](b *box, path string) []T {
	var page struct {
		Items []T
		Next  any
	}
	if !b.get(path+"limit=500", &page) || page.Next != nil {
		b.t.Fatalf("%s is no list of one page", path)
	}
	return page.Items
}

// hook delivers a webhook with the signatures of both vendors.
func (b *box) hook(source string, body []byte) {
	sign := func(text string) []byte {
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	now := time.Now().Unix()
	a := b.request(http.MethodPost, "/webhooks/"+source+"/orders", body, map[string]string{
		"Stripe-Signature":       fmt.Sprintf("t=%d,v1=%x", now, sign(fmt.Sprintf("%d.%s", now, body))),
		"X-WC-Webhook-Signature": base64.StdEncoding.EncodeToString(sign(string(body))),
		"X-WC-Webhook-Topic":     "order.updated"})
	if !a.taken() {
		b.t.Fatalf("a webhook of %s got %v", source, a)
	}
}
