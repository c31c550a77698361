package app_test

import (
	"bytes"
	"html"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/handlers/cli"
	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

// A file that has lost acknowledged changes is told in the same words by the alerts, /readyz, systemd's status, the doctor
// and the console, and a Spanish page leads with its own. A trouble that stands in the database reaches its readers too.
func TestTroubleShowsAlikeEverywhere(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	pgtest.FileOnly(t, "the rig's file")
	const damaged = "the file is damaged and takes no orders: at least 3 acknowledged changes are missing"
	const refuses = "target refund paused: it does not let us in"
	path := filepath.Join(t.TempDir(), "n")
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer manager.Close()
	t.Setenv("NOTIFY_SOCKET", path)
	t.Setenv("WATCHDOG_USEC", "")
	cli.OutliveReaders() // as the appliance will; the first handler of a signal can't be set inside a bubble

	told := map[string]string{}
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.start("relay")()
		r.spoil()
		var doctor bytes.Buffer
		env := r.env
		env.Stdout = &doctor
		if code := app.Main(t.Context(), []string{"doctor", "--db", r.db}, env); code != 1 {
			t.Errorf("the doctor ends with %d", code)
		}
		alerts := r.keepBodies("127.0.0.1:9000")
		r.env = app.UnderServiceManager(r.env)
		stop := r.start("serve", "--addr", "127.0.0.1:8080", "--alert-url", "http://127.0.0.1:9000/", "--refund-url", "http://127.0.0.1:9001/")
		time.Sleep(time.Minute)
		told["doctor"] = doctor.String()
		told["alerts"] = alerts.String()
		told["readyz"] = r.page("/readyz", "en")
		told["console"] = r.page("/", "en")
		told["consola"] = r.page("/", "es")
		stop()
	})
	told["systemd"] = drain(t, manager)

	for reader, wants := range map[string][]string{
		"alerts":  {"file damaged: " + damaged, refuses},
		"readyz":  {`"ready":false,"reason":"` + damaged},
		"systemd": {"STATUS=" + damaged, "refund is paused"},
		"doctor":  {damaged, refuses},
		"console": {"Orders can't be taken or carried out", damaged, "does not let us in"},
		"consola": {"Los datos están dañados o incompletos", damaged, "nos niega el acceso"},
	} {
		for _, want := range wants {
			if !strings.Contains(told[reader], want) {
				t.Errorf("%s lacks %q:\n%s", reader, want, told[reader])
			}
		}
	}
	if n := strings.Count(told["readyz"], damaged); n != 1 {
		t.Errorf("the watchdog and the check of the file both find it, and /readyz says it %d times", n)
	}
}

// spoil leaves the database with a loss, and with a target that has refused its key.
func (r *rig) spoil() {
	db, err := store.Open(r.Context(), r.db, r.env.Disk)
	if err != nil {
		r.Fatal(err)
	}
	defer db.Close()
	err = db.Update(r.Context(), func(tx *outbox.Tx) error {
		if _, err := tx.MakeReal([]outbox.TargetAddress{{Name: "refund", URL: "http://127.0.0.1:9001/"}}, "test"); err != nil {
			return err
		}
		return outboxtest.Deny(tx, "refund", "401", "")
	})
	if err != nil {
		r.Fatal(err)
	}
	r.exec(`UPDATE losses SET missing = 3`)
	db.MarkDamaged("not examined yet")
}

// keepBodies answers every request to address, and collects what was sent.
func (r *rig) keepBodies(address string) *lockedBuffer {
	l, err := r.listen(address)
	if err != nil {
		r.Fatal(err)
	}
	bodies := new(lockedBuffer)
	server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) { _, _ = io.Copy(bodies, req.Body) })}
	go func() { _ = server.Serve(l) }()
	r.Cleanup(func() { _ = server.Close() })
	return bodies
}

// page returns an answer's text, whatever its status.
func (r *rig) page(path, lang string) string {
	req, _ := http.NewRequest(http.MethodGet, "http://127.0.0.1:8080"+path, nil)
	req.Header.Set("Accept-Language", lang)
	res, err := (&http.Transport{DialContext: r.dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		r.Fatalf("%v\n%s", err, r.log.String())
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	return html.UnescapeString(string(text))
}

// drain returns the messages that wait at a socket, one a line. It finds their end by sending one more.
func drain(t *testing.T, socket *net.UnixConn) (all string) {
	t.Helper()
	const last = "the last message"
	sender, err := net.Dial("unixgram", socket.LocalAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer sender.Close()
	go func() { _, _ = sender.Write([]byte(last)) }() // it blocks while the queue is full
	message := make([]byte, 4096)
	for {
		n, err := socket.Read(message)
		if err != nil {
			t.Fatal(err)
		}
		if string(message[:n]) == last {
			return all
		}
		all += string(message[:n]) + "\n"
	}
}
