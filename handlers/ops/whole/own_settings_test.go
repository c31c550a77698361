package whole

import (
	"os"
	"testing"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

const (
	withGateway = "managed = true\n[refund]\nurl = 'https://pay.example/'\ntoken-file = 'token'\n"
	withSender  = "managed = true\nwebhook-secret-file = 'hook'\n[refund]\nurl = 'https://pay.example/'\ntoken-file = 'token'\n"
)

func (b *box) write(name, text string) { check(os.WriteFile(b.path(name), []byte(text), 0o600)) }

func (b *box) token() string { return string(b.config().Remote.Targets[0].Token) }

func TestLaterSettingsStay(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for name, c := range map[string]struct {
		since          func(*box)
		without, token string
	}{
		"nothing has changed":    {func(*box) {}, Later, "sk_old"},
		"a secret was changed":   {func(b *box) { b.write("token", "sk_new") }, Later, "sk_new"},
		"a sender was cut off":   {func(b *box) { b.write("comanda.toml", withGateway) }, Later, "sk_old"},
		"the settings were lost": {func(b *box) { b.write("comanda.toml", "managed = true\naddr = '127.0.0.1:9002'\n") }, "", "sk_old"},
		"a secret was lost":      {func(b *box) { check(os.Remove(b.path("token"))) }, "", "sk_old"},
		"the file is gone with its disk": {func(b *box) {
			b.write("token", "sk_new")
			check(Kept{Key: "a newer one", Former: []string{publicKey}}.write(b.path("comanda.toml")))
			check(os.Remove(b.db))
		}, Later, "sk_new"},
		"the file is gone beside its ballast": {func(b *box) {
			b.write("token", "sk_new")
			b.write("comanda.db.ballast", "comanda shop centro\n")
			check(os.Remove(b.db))
		}, Later, "sk_new"},
	} {
		b := newBox(t, "centro", "token", "sk_old", "hook", hookSecret, "comanda.toml", withSender)
		b.open(func(database *store.DB) {
			check(NewKeeper(database, nil, 1, db.Options{}).SetKey(t.Context(), publicKey, "test"))
		})
		backup := b.backUp()
		c.since(b)
		before := b.text("comanda.toml")
		done := must(b.restore(backup, db.Options{}))
		if done.Without != c.without || b.token() != c.token || (c.without == Later && b.text("comanda.toml") != before) {
			t.Errorf("%s: %q, with the token %s and\n%s", name, done.Without, b.token(), b.text("comanda.toml"))
		}
	}
}

func TestHandwrittenSettingsStayAsTheyAre(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for _, firstLine := range []string{"", "managed = true\n"} {
		text := firstLine + "# renewed each month\n[refund]\nurl = 'https://pay.example/'\ntoken-file = 'token'\n"
		b := newBox(t, "centro", "token", "sk_old", "comanda.toml", text)
		done := must(b.restore(b.backUp(), db.Options{}))
		if done.Without != Later || b.text("comanda.toml") != text || b.text("token") != "sk_old" {
			t.Errorf("%q, with\n%s", done.Without, b.text("comanda.toml"))
		}
		b.write("token", "sk_new")
		if b.token() != "sk_new" {
			t.Errorf("after %q, the renewed secret file is not read", firstLine)
		}
	}
}

func TestNewBoxEndsWithTheNewestSettings(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	old := newBox(t, "centro", "token", "sk_monday", "comanda.toml", withGateway)
	monday := old.backUp()
	old.write("token", "sk_tuesday")
	tuesday := old.backUp()
	b := newBox(t, "fresh", "token", "sk_trial", "comanda.toml", withGateway)
	for i, step := range []struct {
		backup []byte
		token  string
	}{{monday, "sk_monday"}, {tuesday, "sk_tuesday"}, {monday, "sk_tuesday"}} {
		must(b.restore(step.backup, db.Options{}))
		if b.token() != step.token {
			t.Errorf("restore %d leaves the token %s, want %s", i+1, b.token(), step.token)
		}
	}
}
