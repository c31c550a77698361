package app_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/access"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

const oldSettings = `managed = true
[refund]
url = "http://127.0.0.1:9000/refunds"
lookup-url = "http://127.0.0.1:9000/refunds?key={key}"
lookup-grace = "1ms"
token-file = "token"
`

// box is a machine of a shop that may be restored, beside a gateway that knows only the refund of ORD-1.
type box struct {
	*tillShop
	dials   atomic.Int64 // by comanda, to anywhere
	refunds atomic.Int64
}

// inBoxes runs a test in which each call of newBox gives another machine, with an empty database.
func inBoxes(t *testing.T, test func(newBox func() *box)) {
	testrun.Slow(t, "starts several servers")
	pgtest.FileOnly(t, "the rig's file")
	empty := readFile(t, storetest.File(t, "shop.db"))
	synctest.Test(t, func(t *testing.T) {
		test(func() *box {
			b := boxIn(t, t.TempDir())
			b.write("shop.db", empty)
			return b
		})
	})
}

func boxIn(t *testing.T, dir string) *box {
	b := &box{tillShop: &tillShop{rig: newRig(t)}}
	b.dir, b.db, b.env.Machine = dir, filepath.Join(dir, "shop.db"), dir
	b.env.Now = func() time.Time { return time.Now().AddDate(91, 0, 0) } // one clock for all boxes
	b.env.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		b.dials.Add(1)
		return b.dial(ctx, network, address)
	}
	l, _ := b.listen("127.0.0.1:9000")
	t.Cleanup(func() { _ = l.Close() })
	go http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Content-Type", "application/json")
		if r.Method == http.MethodGet && !strings.HasSuffix(r.URL.RawQuery, "ORD-1") {
			w.WriteHeader(http.StatusNotFound)
		} else if r.Method == http.MethodPost && r.URL.Path == "/refunds" && r.Header.Get("Authorization") == "Bearer sk_old" {
			b.refunds.Add(1)
		}
		_, _ = io.WriteString(w, `{"id":"re_1"}`)
	}))
	return b
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// backups are the contents of a shop's two kinds of backup, and its recovery key.
type backups struct{ whole, plain, key string }

// trade runs the shop centro until it has refunded ORD-1 and owes the refund of ORD-2, backs it up, and stops it.
func (b *box) trade() backups {
	b.write("token", "sk_old")
	b.write("shop.toml", oldSettings)
	if traded.db != "" {
		b.write("shop.db", traded.db)
		b.exec(`UPDATE home SET inode = 0, born_at = 0`) // so the copy passes for the original
		b.env.Machine = traded.machine
		time.Sleep(time.Minute)
		return traded.backups
	}
	b.serve("--shop", "centro")
	b.command("credit", "set", "C", "0", "MXN")
	b.order(here, "ORD-1")
	time.Sleep(time.Second)
	b.stop()
	b.serve("--no-relay")
	b.order(here, "ORD-2")
	b.stop()
	traded.backups, traded.machine = b.backUp(), b.env.Machine
	traded.db = readFile(b.T, b.db)
	return traded.backups
}

// traded is the result of the first trade, which the others reuse.
var traded struct {
	backups
	db, machine string
}

func (b *box) backUp() backups {
	to := b.TempDir()
	b.command("backup", "--whole", "--new-key", to+"/key", "--replace-key", to+"/b.tar.age")
	b.command("backup", to+"/b.db")
	return backups{readFile(b.T, to+"/b.tar.age"), readFile(b.T, to+"/b.db"), readFile(b.T, to+"/key")}
}

func (b *box) addUser(name, password string) {
	b.command("passwd", name, "--password-file", b.write("password", password))
}

// offer sends an order that may be refused.
func (b *box) offer(path, id string) shown {
	b.Helper()
	return b.send("POST", path, `{"event_id":"`+id+`","order_id":"`+id+`","customer_id":"C","amount":5,"currency":"MXN","line_items":[{"sku":"A","quantity":1}]}`)
}

// isTidy checks that no opened backup is left on the disk.
func (b *box) isTidy() {
	b.Helper()
	synctest.Wait() // a server that has just started makes a backup
	if left, _ := filepath.Glob(b.dir + "/.comanda-partial-*/copy"); left != nil {
		b.Errorf("left on the disk: %q", left)
	}
}

// owner has a browser, at the box or elsewhere on its network.
type owner struct {
	*box
	client http.Client
	host   string
}

func (b *box) atTheBox() *owner {
	jar, _ := cookiejar.New(nil)
	return &owner{b, http.Client{Jar: jar, Transport: &http.Transport{DialContext: b.dialToUpload, DisableKeepAlives: true}}, here}
}

func (b *box) dialToUpload(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := b.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return uploading{conn}, nil
}

// uploading takes writes after the server has closed, as a socket's buffer does. The server may refuse an upload without
// reading it, and on a bare pipe the client would then get the answer or the failed write, whichever it saw first.
type uploading struct{ net.Conn }

func (c uploading) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if errors.Is(err, io.ErrClosedPipe) {
		return len(p), nil
	}
	return n, err
}

const onNetwork = "192.0.2.1:8080" // exists only in the rig's memory

func (b *box) withAPhone() *owner {
	o := b.atTheBox()
	o.host = "http://" + onNetwork
	return o
}

func (o *owner) do(method, path, kind string, body io.Reader) shown {
	o.Helper()
	req, _ := http.NewRequest(method, o.host+path, body)
	req.Header.Set("Content-Type", kind)
	req.Header.Set("Accept", "text/html")
	res, err := o.client.Do(req)
	if err != nil {
		o.Fatalf("%v\n%s", err, o.log.String())
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	return shown{o.tillShop, path, res.Status + " at " + res.Request.URL.Path + " \n" + string(text)}
}

func (o *owner) get(path string) shown { o.Helper(); return o.do("GET", path, "", nil) }

func (o *owner) post(path, form string) shown {
	o.Helper()
	return o.do("POST", path, "application/x-www-form-urlencoded", strings.NewReader(form))
}

func (o *owner) giveCode() shown {
	o.Helper()
	o.get("/restore").has("at /code")
	code, _ := access.ReadCode(filepath.Join(o.dir, "shop.code"))
	return o.post("/code", "code="+code)
}

// backupForm is the form of /restore with an uploaded backup, or with the one that picked names.
func backupForm(file, picked, key string) (kind string, body *bytes.Buffer) {
	body = new(bytes.Buffer)
	form := multipart.NewWriter(body)
	_ = form.WriteField("backup", picked)
	if file != "" {
		part, _ := form.CreateFormFile("file", "<b>monday")
		_, _ = io.WriteString(part, file)
	}
	part, _ := form.CreateFormFile("keyfile", "key.txt")
	_, _ = io.WriteString(part, key)
	_ = form.Close()
	return form.FormDataContentType(), body
}

func (o *owner) upload(file, key string) shown {
	o.Helper()
	kind, body := backupForm(file, "", key)
	return o.do("POST", "/restore", kind, body)
}

func (o *owner) pick(which, key string) shown {
	o.Helper()
	kind, body := backupForm("", which, key)
	return o.do("POST", "/restore", kind, body)
}

// value is that of the page's first field with this name.
func (p shown) value(name string) string {
	p.s.Helper()
	m := regexp.MustCompile(`name="` + name + `" value="([^"]*)"`).FindStringSubmatch(p.text)
	if m == nil {
		p.s.Fatalf("%s has no field %s: %s\n%s", p.what, name, p.read(), p.s.log.String())
	}
	return m[1]
}

// act answers the page of an opened backup.
func (o *owner) act(page shown, do string) shown {
	o.Helper()
	return o.post("/restore/act", "id="+page.value("id")+"&do="+do)
}

// sendAs posts with the token that a command has printed, and returns the status.
func (b *box) sendAs(printed []string, path string) int {
	req, _ := http.NewRequest("POST", here+path, nil)
	for _, word := range printed {
		if strings.HasPrefix(word, "comanda_") {
			req.Header.Set("Authorization", "Bearer "+word)
		}
	}
	res, err := b.atTheBox().client.Do(req)
	if err != nil {
		b.Fatal(err)
	}
	defer res.Body.Close()
	return res.StatusCode
}
