package e2e

import (
	"bytes"
	"crypto/rand"
	"errors"
	"html"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/access"
	"comanda/handlers/settings"
	"comanda/schema"
	"comanda/store/testrun"
)

// accident is something that happens to the file of a box that is off.
type accident struct {
	name, says, saysInSpanish string
	// strike gets the -wal as it was while the shop last ran.
	strike func(file string, wal []byte) error
}

var accidents = []accident{
	{"gone", "file is gone", "Falta el archivo", func(file string, _ []byte) error { return removeDatabase(file) }},
	{"empty", "file is empty", "está vacío", func(file string, _ []byte) error {
		return errors.Join(removeDatabase(file), os.WriteFile(file, nil, 0o600))
	}},
	{"cut", "file is cut short", "está incompleto", func(file string, _ []byte) error { return os.Truncate(file, 40*schema.PageSize) }},
	{"first page", "file is damaged", "está dañado", func(file string, _ []byte) error { return zeroPages(file, 0, 1) }},
	{"deeper", "file is damaged", "está dañado", func(file string, _ []byte) error { return zeroPages(file, 60, 30) }},
	{"only the wal", "only a piece of it is left", "solo queda una parte", func(file string, wal []byte) error {
		return errors.Join(os.Remove(file), os.WriteFile(file+"-wal", wal, 0o600))
	}},
}

func removeDatabase(file string) error {
	return errors.Join(os.Remove(file), os.RemoveAll(file+"-wal"), os.RemoveAll(file+"-shm"))
}

func zeroPages(file string, first, n int64) error {
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(make([]byte, n*schema.PageSize), first*schema.PageSize)
	return errors.Join(err, f.Close())
}

// screenless is a box with managed settings, and its owner's phone, which asks for pages without a browser.
type screenless struct {
	t        *testing.T
	shop     *proof
	settings string // on a disk of its own
	server   *child
	phone    http.Client
	key      string // the recovery key
	backup   []byte
}

// newScreenless sets a shop up on its welcome page, sells once, and downloads a backup.
func newScreenless(t *testing.T, dir string) *screenless {
	b := &screenless{t: t, shop: onFile(t, builtProgram(t))}
	b.phone.Jar = must(cookiejar.New(nil))(t)
	b.settings = filepath.Join(t.TempDir(), "comanda.toml")
	b.shop.file = filepath.Join(dir, "comanda.db")
	if err := os.WriteFile(b.settings, []byte("managed = true\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	b.start()
	b.get("/") // the server has made its code by then
	b.post("/code", "code="+must(access.ReadCode(settings.CodeFile(b.shop.file)))(t))
	b.post("/welcome/account", "way=counter&region=en-US&zone=UTC&currency=MXN&"+ownersLogin)
	b.sells()
	shown := b.post("/backups/key", "yours="+url.QueryEscape(newcomersPassword))
	b.key = regexp.MustCompile(`AGE-SECRET-KEY-1\w{58}`).FindString(strings.Join(strings.Fields(anyTag.ReplaceAllString(shown, "")), ""))
	b.post("/backups/key/kept", "public="+b.field(shown, "public"))
	b.backup = []byte(b.post("/backups/download", ""))
	return b
}

var ownersLogin = url.Values{"name": {"ana"}, "password": {newcomersPassword}, "again": {newcomersPassword}}.Encode()

func (b *screenless) start() {
	b.t.Helper()
	b.server = must(b.shop.start("serve", "", []string{"serve", "--config", b.settings, "--setup-addr", "127.0.0.1:0", "--host", networkName}))(b.t)
}

// switchOff stops or kills the server, and returns its last -wal.
func (b *screenless) switchOff(killed bool) (wal []byte) {
	b.t.Helper()
	wal = must(os.ReadFile(b.shop.file + "-wal"))(b.t)
	end := b.server.endGently
	if killed {
		b.server.kill()
		end = b.server.waitKilled
	}
	if err := end(b.t.Context()); err != nil {
		b.t.Fatal(err)
	}
	return wal
}

// suffer switches the box off, lets the accident happen, and switches it on. It returns the remains by their suffixes.
func (b *screenless) suffer(a accident, killed bool) (remains map[string][]byte) {
	b.t.Helper()
	b.switchOff(false) // a young file lies whole in its -wal, which would mend it
	b.start()
	b.ask("GET", "/readyz", "", nil)
	if err := a.strike(b.shop.file, b.switchOff(killed)); err != nil {
		b.t.Fatal(err)
	}
	remains = map[string][]byte{}
	for _, suffix := range []string{"", "-wal"} {
		if text, _ := os.ReadFile(b.shop.file + suffix); len(text) > 0 {
			remains[suffix] = text
		}
	}
	b.start()
	return remains
}

func (b *screenless) hasSetAside(remains map[string][]byte) {
	b.t.Helper()
	for suffix, want := range remains {
		kept, _ := filepath.Glob(b.shop.file + ".before-restore-*" + suffix)
		if !slices.ContainsFunc(kept, func(path string) bool { return bytes.Equal(must(os.ReadFile(path))(b.t), want) }) {
			b.t.Errorf("comanda.db%s is not among %q", suffix, kept)
		}
	}
}

// ask comes from another machine.
func (b *screenless) ask(method, path, kind string, body io.Reader) (status int, text string) {
	b.t.Helper()
	req := must(http.NewRequestWithContext(b.t.Context(), method, b.server.url+path, body))(b.t)
	req.Header = http.Header{"Content-Type": {kind}, "Accept": {"text/html"}, "X-Forwarded-For": {"192.0.2.7"}}
	res := must(b.phone.Do(req))(b.t)
	defer res.Body.Close()
	return res.StatusCode, string(must(io.ReadAll(res.Body))(b.t))
}

func (b *screenless) get(path string) string {
	b.t.Helper()
	_, text := b.ask("GET", path, "", nil)
	return text
}

func (b *screenless) post(path, form string) string {
	b.t.Helper()
	_, text := b.ask("POST", path, "application/x-www-form-urlencoded", strings.NewReader(form))
	return text
}

func (b *screenless) upload(path, field string, file []byte) string {
	b.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	must(must(form.CreateFormFile(field, "saved"))(b.t).Write(file))(b.t)
	_ = form.Close() // a buffer takes everything
	_, text := b.ask("POST", path, form.FormDataContentType(), &body)
	return text
}

func (b *screenless) reads(page string, texts ...string) string {
	b.t.Helper()
	for _, text := range texts {
		if !strings.Contains(html.UnescapeString(page), text) {
			b.t.Fatalf("the page lacks %q: %.3000s\n%v", text, strings.Join(strings.Fields(anyTag.ReplaceAllString(page, " ")), " "), b.server.complain("runs"))
		}
	}
	return page
}

var anyTag = regexp.MustCompile(`<[^>]*>`)

func (b *screenless) field(page, name string) string {
	b.t.Helper()
	_, rest, _ := strings.Cut(b.reads(page, `name="`+name+`" value="`), `name="`+name+`" value="`)
	value, _, _ := strings.Cut(rest, `"`)
	return value
}

func (b *screenless) sell() (status int, answer string) {
	b.t.Helper()
	sale := `{"id":"` + rand.Text() + `","currency":"MXN","line_items":[{"name":"Beans","price":"10.00"}],"payments":[{"way":"cash"}]}`
	return b.ask("POST", "/api/till/sales", "application/json", strings.NewReader(sale))
}

func (b *screenless) sells() {
	b.t.Helper()
	if status, answer := b.sell(); status != http.StatusCreated {
		b.t.Fatalf("a sale gets %d: %s", status, answer)
	}
}

func (b *screenless) answersAnUnsignedOrder(want int) {
	b.t.Helper()
	order := `{"event_id":"E","order_id":"O","customer_id":"C","amount":5,"currency":"MXN","line_items":[{"sku":"A","quantity":1}]}`
	if status, answer := b.ask("POST", "/webhooks/orders", "application/json", strings.NewReader(order)); status != want {
		b.t.Errorf("an order gets %d, want %d: %s", status, want, answer)
	}
}

func offBy(killed bool) string {
	if killed {
		return "after a kill"
	}
	return "after a stop"
}

// Whatever happens to the file, its owner comes back to a selling shop by pages alone: once by a restore, and once by
// beginning anew. The remains stay.
func TestAccidents(t *testing.T) {
	testrun.Slow(t, "starts a server sixty times")
	for _, a := range accidents {
		for _, killed := range []bool{false, true} {
			t.Run(a.name+" "+offBy(killed), func(t *testing.T) {
				b := newScreenless(t, t.TempDir())
				comeIn := func() {
					b.reads(b.get("/"), a.says, `action="/code"`)
					b.answersAnUnsignedOrder(http.StatusServiceUnavailable)
					b.reads(b.upload("/code", "keyfile", []byte(b.key)), a.says, "Begin anew")
				}

				remains := b.suffer(a, killed)
				comeIn()
				opened := b.upload("/restore", "file", b.backup)
				b.reads(b.post("/restore/act", "do=restore&id="+b.field(opened, "id")), "The shop is back, with 1 order")
				b.sells()
				b.hasSetAside(remains)

				remains = b.suffer(a, killed)
				comeIn()
				b.reads(b.post("/restore/act", "do=anew&sure=yes&"+ownersLogin), "begins anew")
				b.sells()
				b.hasSetAside(remains)
				b.answersAnUnsignedOrder(http.StatusUnauthorized)
				b.reads(b.get("/readyz"), `"ready":true`)
			})
		}
	}
}

// The lock file of a crash says how many commits the file must have. That is not meant for a new one.
func TestShopFlagBeginsAnewAfterAKill(t *testing.T) {
	testrun.Slow(t, "starts a server three times")
	b := newScreenless(t, t.TempDir())
	b.switchOff(false)
	b.start()
	b.sells()
	b.switchOff(true)
	if err := removeDatabase(b.shop.file); err != nil {
		t.Fatal(err)
	}
	b.server = must(b.shop.serve("", "--config", b.settings, "--shop", "norte"))(t)
	b.reads(b.get("/readyz"), `"ready":true`)
	b.answersAnUnsignedOrder(http.StatusUnauthorized)
}
