package console

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/cli"
	"comanda/handlers/settings"
	"comanda/handlers/settings/setup"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// configured is a shop that was started with a comanda.toml. Its tests and alerts make no connection.
type configured struct {
	*testShop
	path string
	sent chan string
}

const (
	managedLine = "managed = true\n"
	oldGateway  = "[refund] # ours\nurl = \"https://old.example/r\"\ntoken-file = \"old.token\"\n"
	editRefund  = "/settings/edit?kind=refund&name=refund"
	editAlerts  = "/settings/edit?kind=alert&name=alert"
)

// newConfigured starts with a text. DIR in a variable is the file's folder.
func newConfigured(t *testing.T, text, variable string) *configured {
	dir := t.TempDir()
	s := &configured{path: filepath.Join(dir, "comanda.toml"), sent: make(chan string, 9)}
	if err := errors.Join(os.WriteFile(s.path, []byte(text), 0o644), os.WriteFile(filepath.Join(dir, "old.token"), []byte("SECRET-old"), 0o600)); err != nil {
		t.Fatal(err)
	}
	check := func(_, address, _ string, _ bool) error {
		if strings.Contains(address, "barred.example") {
			return errors.New("that host is barred")
		}
		return nil
	}
	alert := func(_ context.Context, c settings.RemoteConfig, _ string) error { s.sent <- c.AlertURL; return nil }
	var said strings.Builder
	p := cli.Program{Stderr: &said, Environ: []string{strings.ReplaceAll(variable, "DIR", dir)}, TargetNames: []string{"refund", "inventory", "release"}}
	p.Try = func(_ context.Context, t settings.TargetConfig) (string, error) {
		s.sent <- t.URL + " " + t.Token
		return "all right", nil
	}
	p.Serve = func(_ context.Context, c settings.ServeConfig) error {
		s.testShop = newShop(t, func(o *Options) { o.Setup = c.Editor(o.DB, check, alert) })
		return nil
	}
	if cli.Run(t.Context(), []string{"serve", "--config", s.path, "--lease", "1m"}, p) != 0 {
		t.Fatal(said.String())
	}
	return s
}

// filled is a form's version with inputs, which are given as a query.
func (s *configured) filled(path, inputs string) url.Values {
	s.Helper()
	f, _ := url.ParseQuery(inputs)
	f.Set("version", regexp.MustCompile(`name="version" value="(\w+)"`).FindStringSubmatch(s.get(path).wants(200).body)[1])
	return f
}

func (s *configured) save(path, inputs string) response {
	s.Helper()
	p := s.do("POST", path, s.filled(path, inputs))
	p.never("SECRET")
	return p
}

func (s *configured) holds(text string) {
	s.Helper()
	if got := readFile(s.T, s.path); got != text {
		s.Errorf("the file is\n%s", got)
	}
}

func (s *configured) hasSent(want ...string) {
	s.Helper()
	var got []string
	for len(s.sent) > 0 {
		got = append(got, <-s.sent)
	}
	if !slices.Equal(got, want) {
		s.Errorf("sent %q, want %q", got, want)
	}
}

func TestOnlyAManagedFileIsWritten(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	for _, first := range []string{"\n\n", "# a\n" + managedLine, "managed = false\n\n", managedLine + "\n"} {
		s := newConfigured(t, first+oldGateway, "")
		if strings.HasPrefix(first, managedLine) {
			_ = os.Chmod(s.path, 0o444)
			s.get("/settings").wants(200, "read-only for comanda")
		}
		s.save(editRefund, "url=https://new.example/r&token=true&rate=5/s").wants(200, "In line 4", `url = "https://new.example/r"`, "below line 3", "Put the token into")
		s.save(editAlerts, "url=https://chat.example/SECRET").wants(200, "[alert]\nurl = \""+setup.Placeholder)
		s.holds(first + oldGateway)
	}
}

func TestAnAddressFromTheEnvironmentStaysThere(t *testing.T) {
	t.Parallel()
	const table = managedLine + "[effect.mail]\nurl-env = \"MAIL_URL\"\n"
	const edit = "/settings/edit?kind=effect&name=mail"
	s := newConfigured(t, table, "MAIL_URL=https://mail.example/in?key=SECRET")
	s.get("/settings").wants(200, "$MAIL_URL").never("SECRET")
	s.get(edit).wants(200, "$MAIL_URL").never("SECRET")
	s.save(edit, "lookup-url=/sent/{key}").wants(422, "MAIL_URL")
	s.save(edit, "url=https://other.example/&rate=5/s").wants(303)
	s.holds(table + "rate = \"5/s\"\n")
}

func TestALimitIsTypedInSpanish(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine+oldGateway, "")
	s.save(editRefund, "url=https://old.example/r&limit=1000+MXN+al+d%C3%ADa,+20/semana").wants(303)
	s.get(editRefund).wants(200, "1000 MXN/day, 20/week")
}

func TestSettingsAreCheckedAsAtAStart(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine+oldGateway, "COMANDA_REFUND_RATE=3/s")
	s.save(editRefund, "url=https://old.example/r&timeout=40s&token=SECRET").wants(422, "--lease 1m0s is under twice", `value="40s"`, "COMANDA_REFUND_RATE")
	s.save(editRefund, "url=https://old.example/r&limit=5,000+MXN/day").wants(422, "would not start")
	s.save(editRefund, "url=https://barred.example/r&token=SECRET").wants(422, "barred", `aria-invalid="true"`)
	s.save(editRefund, "url=https://old.example/r&name=a%0Ab").wants(422, "invisible")
	s.save(editRefund, "url=https://old.example/r&rate=9/s").wants(303)
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "refund", URL: "https://old.example/r"}}, "test")
		return err
	})
	s.save(editRefund, "remove=1").wants(422, "nothing may simulate them")
	s.holds(managedLine + oldGateway)
	if left, _ := os.ReadDir(filepath.Dir(s.path)); len(left) != 2 {
		t.Error(left)
	}
}

func TestConcurrentEditStands(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine+oldGateway, "")
	first, second := s.filled(editRefund, "url=https://old.example/r&rate=1/s"), s.filled(editRefund, "url=https://old.example/r&rate=2/s")
	s.do("POST", editRefund, first).wants(303)
	s.do("POST", editRefund, first).wants(303)
	s.do("POST", editRefund, second).wants(http.StatusConflict, `value="1/s"`)
	s.holds(managedLine + oldGateway + "rate = \"1/s\"\n")
	s.get("/settings").wants(200, "not in effect yet")
	if n := s.count(`SELECT count(*) FROM operator_log WHERE action = 'settings changed'`); n != 1 {
		t.Errorf("logged %d times", n)
	}
}

func TestSecretsOnlyGoIn(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine, "")
	s.save(editRefund+"&preset=rest", "url=https://new.example/r?k=SECRET&token-file=old.token&lookup-url=/{key}").wants(303)
	s.save(editAlerts, "url=https://chat.example/SECRET").wants(303)
	s.save(editAlerts, "format=text").wants(303)
	s.hasSent("https://new.example/r?k=SECRET ", "https://chat.example/SECRET")
	s.save("/settings/edit?kind=source&preset=shopify", "name=web&secret=SECRET0123456789abcdef&unknown=paid&trial=true").wants(303)
	for _, path := range []string{"/settings", editRefund, editAlerts, "/settings/edit?kind=source&name=web", "/relay"} {
		s.get(path).wants(200).never("SECRET")
	}
	for _, f := range []url.Values{{"target": {"refund"}}, {"alert": {"1"}}, {"alert": {"1"}}, {"target": {"inventory"}}} {
		s.do("POST", "/settings/test", f).wants(303)
	}
	s.hasSent("https://new.example/r?k=SECRET ", "https://chat.example/SECRET")
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(s.path), "*"))
	for _, file := range files {
		if mode, _, err := platform.Exposure(file); err != nil || mode&0o007 != 0 {
			t.Errorf("other users may read %s", file)
		}
	}
}

func TestStoredSecretStaysAtItsAddress(t *testing.T) {
	testrun.Slow(t, "hashes many passwords")
	t.Parallel()
	const moved = "url=https://new.example/r"
	for _, c := range []struct{ text, variable, inputs, says string }{
		{oldGateway, "", moved, "never sent to a new address"},
		{oldGateway, "", "url=https://old.example/r&lookup-url=https://old.example:8443/{key}", "never sent"},
		{"refund-url = 'https://old.example/r'\nrefund-token.file = 'old.token'\n", "", moved, "never sent"},
		{"[refund]\npreset = 'adyen'\ntoken-file = 'old.token'\nwith = {merchant = 'm', prefix = 'p'}\n", "", "with.merchant=m&with.prefix=new.example/", "never sent"},
		{"refund-url = 'https://old.example/r'\n", "COMANDA_REFUND_TOKEN_FILE=DIR/old.token", moved + "&token=t", "while this flag or variable is set"},
		{oldGateway + "headers = {X-Pin = 'SECRET'}\n", "", moved + "&token=t", "handwritten"},
		{oldGateway + "lookup-url = '/{key}?k=SECRET'\n", "", moved + "&token=t", "handwritten"},
	} {
		s := newConfigured(t, managedLine+c.text, c.variable)
		s.save(editRefund, c.inputs).wants(422, c.says)
		s.holds(managedLine + c.text)
	}
	s := newConfigured(t, managedLine+oldGateway, "")
	s.save(editRefund, moved+"&token=SECRET-new&lookup-url=/{key}").wants(303)
	s.hasSent("https://new.example/r SECRET-new")
}

// The form of each preset has the fields that a start asks for.
func TestEveryPresetCanBeSaved(t *testing.T) {
	testrun.Long(t, "every preset")
	s := newConfigured(t, managedLine, "")
	for _, kind := range []string{"source", "refund", "inventory", "release"} {
		for _, preset := range setup.Presets(kind) {
			secret := map[string]string{"stripe": "whsec_", "comanda": "whsec_", "paddle": "pdl_ntfset_"}[preset] + strings.Repeat("0a", 32)
			path := "/settings/edit?kind=" + kind
			s.save(path+"&name="+strings.TrimPrefix(kind, "source")+"&preset="+preset, "name=source&url=https://new.example&token=ck_1:cs_2&unknown=paid"+
				"&webhook-url=https://new.example/w&with.currency=MXN&with.location=1&with.merchant=m&secret="+secret).wants(303)
			s.save(path+"&name="+kind, "remove=1").wants(303)
			for len(s.sent) > 0 { // the tests before saving
				<-s.sent
			}
		}
	}
	s.save(editRefund+"&preset=stripe", "url=https://old.example&token=t").wants(303)
	s.save("/settings/edit?kind=refund&preset=paypal", "url=https://new.example&client-id=i&client=SECRET").wants(303)
	s.get("/settings").wants(200, "refund.stripe", "refund.paypal")
}

// A key is enough where the vendor has a list. Elsewhere the webhook's secret is still asked for.
func TestSourceNeedsNoWebhook(t *testing.T) {
	s := newConfigured(t, managedLine, "")
	const add, inputs = "/settings/edit?kind=source&name=&preset=", "name=web&unknown=paid&url=https://shop.example"
	s.get(add+"woocommerce").wants(200, "You need no webhook")
	s.save(add+"woocommerce", inputs).wants(422, "API key: Fill this in")
	s.save(add+"adyen", inputs).wants(422, "Webhook secret: Fill this in")
	s.save(add+"square", inputs+"&token=SECRET").wants(303)
	s.get("/settings").wants(200, "without a webhook").never("/webhooks/web")
}
