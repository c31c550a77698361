package whole

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// box is a folder with a database and a command line.
type box struct {
	t       *testing.T
	dir, db string
	args    []string
	environ []string
}

// newBox makes no database for the shop "". files are names and texts in turn.
func newBox(t *testing.T, shopName string, files ...string) *box {
	b := &box{t: t, dir: realPath(t.TempDir())}
	b.db = b.path("comanda.db")
	for pair := range slices.Chunk(files, 2) {
		check(os.WriteFile(b.path(pair[0]), []byte(pair[1]), 0o600))
	}
	if shopName != "" {
		b.open(func(db *store.DB) {
			check(db.Update(t.Context(), func(tx *outbox.Tx) error { return shop.In(tx).NameShop(shopName, "test") }))
		})
	}
	return b
}

func (b *box) path(name string) string { return filepath.Join(b.dir, name) }

func (b *box) open(do func(*store.DB)) {
	db := must(store.Open(b.t.Context(), b.db, db.Options{Readers: 1, Synchronous: "OFF"}))
	defer db.Close()
	do(db)
}

func (b *box) shop() (name string) {
	if exists(b.db) {
		b.open(func(db *store.DB) {
			check(db.View(b.t.Context(), func(tx *outbox.Tx) (err error) { name, err = tx.Shop(); return err }))
		})
	}
	return name
}

func (b *box) line() *settings.CommandLine {
	l := &settings.CommandLine{Args: append([]string{"serve", "--db", b.db}, b.args...), Environ: b.environ, TargetNames: settings.StandardTargets()}
	_, l.File, _ = l.Read(nil)
	return l
}

func (b *box) config() settings.ServeConfig {
	c, _, err := b.line().Read(nil)
	check(err)
	return c
}

func (b *box) text(name string) string {
	text, _ := os.ReadFile(b.path(name))
	return string(text)
}

func (b *box) names() (all []string) {
	for _, e := range must(os.ReadDir(b.dir)) {
		if !strings.HasSuffix(e.Name(), ".lock") {
			all = append(all, e.Name())
		}
	}
	return all
}

var secretKey, publicKey, _ = NewKey()

func (b *box) backUp() []byte {
	c := must(Take(b.t.Context(), b.db, b.line(), db.Options{}))
	defer c.Close()
	var out bytes.Buffer
	check(c.Encrypt(b.t.Context(), &out, publicKey))
	return out.Bytes()
}

func (b *box) restore(backupBytes []byte, opt db.Options) (*Installed, error) {
	c, err := Open(b.t.Context(), bytes.NewReader(backupBytes), secretKey, b.db, db.Options{})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Install(b.t.Context(), backup.RestoreRequest{To: b.db, Who: "test"}, b.line(), opt)
}

const hookSecret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

// oldBox has settings from its file, from flags and from variables.
func oldBox(t *testing.T) *box {
	b := newBox(t, "centro", "refund.token", "sk_refund", "stock.token", "sk_stock", "hook", hookSecret, "mail.token", "sk_mail", "cert", "PEM", "comanda.toml",
		"\ufeff# by hand\r\naddr = \"127.0.0.1:9001\"\r\n[refund]\r\nurl = \"https://pay.example/refunds\"\r\ntoken-file = \"refund.token\"\r\n"+
			"[effect.mail]\r\nurl = \"https://mail.example/\"\r\ntoken-file = \"mail.token\"\r\n[backup]\r\ndir = \"/media/gone\"\r\nevery = \"6h\"\r\n")
	b.args = []string{"--inventory-url", "https://stock.example/", "--inventory-token-file", b.path("stock.token"), "--refund-limit", "20/day", "--refund-timeout=7s",
		"--source", "shop2=" + b.path("hook"), "--tls-cert", b.path("cert"), "--tls-key", b.path("cert"), "--on-line-failure", "review"}
	b.environ = []string{"COMANDA_WEBHOOK_SECRET_FILE=" + b.path("hook"), "COMANDA_ZONE=America/Mexico_City", "COMANDA_BATCH=7"}
	return b
}

func TestTheShopComesBack(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	old := oldBox(t)
	want, backup := old.config(), old.backUp()
	check(os.RemoveAll(old.dir))
	const before = "managed = true\naddr = \"127.0.0.1:9002\"\n"
	b := newBox(t, "fresh", "comanda.toml", before)
	b.environ = []string{"COMANDA_BATCH=9"}
	done := must(b.restore(backup, db.Options{}))
	got := b.config()
	if b.shop() != "centro" || done.Without != "" || done.Epoch.Number != 1 || !done.Manifest || b.text(filepath.Base(done.KeptSettings)) != before {
		t.Errorf("shop %q, %+v", b.shop(), done)
	}
	for i, w := range want.Remote.Targets {
		if g := got.Remote.Targets[i]; g.Name != w.Name || g.URL != w.URL || g.Token != w.Token || g.Timeout != w.Timeout {
			t.Errorf("target %+v, want %+v", g, w)
		}
	}
	if len(want.Remote.Targets) != 3 || len(got.Remote.RefundLimits) != 1 || got.Zone.String() != "America/Mexico_City" || string(must(os.ReadFile(got.Webhooks.Senders[0].SecretFile))) != hookSecret {
		t.Errorf("the settings are\n%s", b.text("comanda.toml"))
	}
	if got.Addr != "127.0.0.1:9002" || got.Batch != 9 || got.Backup.Dir != "" || got.TLS.Cert != "" {
		t.Errorf("the box's own settings have changed:\n%s", b.text("comanda.toml"))
	}
	if left := strings.Join(done.LeftOut, " "); left != "addr backup-dir backup-every batch tls-cert tls-key" {
		t.Errorf("left out: %s", left)
	}
	if _, path, _ := strings.Cut(done.Senders[0], "="); string(must(os.ReadFile(path))) != hookSecret {
		t.Errorf("senders: %v", done.Senders)
	}
	check(done.Undo(t.Context()))
	if names := b.names(); !slices.Equal(names, []string{"comanda.db", "comanda.toml"}) || b.shop() != "fresh" || b.text("comanda.toml") != before {
		t.Errorf("after the undo: %v of %q\n%s", names, b.shop(), b.text("comanda.toml"))
	}
}

func TestSettingsThatAreNotTaken(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	old := oldBox(t)
	backup := old.backUp()
	b := newBox(t, "", "comanda.toml", "batch = 5\n")
	beside := must(b.restore(backup, db.Options{}))
	if beside.Without != Unmanaged || b.text("comanda.toml") != "batch = 5\n" || b.shop() != "centro" {
		t.Fatalf("a person's file: %+v", beside)
	}
	b.args = []string{"--config", beside.Settings}
	if b.config().Remote.Targets[0].Token != "sk_refund" {
		t.Error("the settings beside it don't work")
	}
	check(os.Remove(old.path("refund.token")))
	b = newBox(t, "")
	if done := must(b.restore(old.backUp(), db.Options{})); done.Without != NoStart || exists(b.path("comanda.toml")) || b.shop() != "centro" {
		t.Errorf("a secret is missing: %+v", done)
	}
}

// entry is one member of a forged archive.
type entry struct {
	tar.Header
	body []byte
}

func file(name, text string) entry { return entry{tar.Header{Name: name}, []byte(text)} }

// forged is a backup with its members changed.
func forged(backup []byte, change func([]entry) []entry) []byte {
	key := must(age.ParseX25519Identity(secretKey))
	var all []entry
	for in := tar.NewReader(must(age.Decrypt(bytes.NewReader(backup), key))); ; {
		h, err := in.Next()
		if err != nil {
			break
		}
		all = append(all, entry{*h, must(io.ReadAll(in))})
	}
	var out bytes.Buffer
	sealed := must(age.Encrypt(&out, key.Recipient()))
	archive := tar.NewWriter(sealed)
	for _, e := range change(all) {
		e.Size = int64(len(e.body))
		check(archive.WriteHeader(&e.Header))
		must(archive.Write(e.body))
	}
	check(errors.Join(archive.Close(), sealed.Close()))
	return out.Bytes()
}

func TestBadArchives(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	good := newBox(t, "centro").backUp()
	with := func(e entry) []byte { return forged(good, func(all []entry) []entry { return append(all, e) }) }
	claims := func(change func(*Facts)) []byte {
		return forged(good, func(all []entry) []entry {
			var f Facts
			check(json.Unmarshal(all[0].body, &f))
			change(&f)
			all[0].body = must(json.Marshal(f))
			return all
		})
	}
	flipped := slices.Clone(good)
	flipped[len(good)/2] ^= 1
	otherKey, _, _ := NewKey()
	b := newBox(t, "")
	for name, c := range map[string]struct {
		backup []byte
		key    string
		want   error
	}{
		"another key":     {good, otherKey, ErrWrongKey},
		"the public key":  {good, publicKey, ErrNoKey},
		"a short key":     {good, secretKey[:70], ErrNoKey},
		"empty":           {nil, secretKey, ErrNoBackup},
		"a plain backup":  {[]byte("SQLite format 3\x00"), secretKey, ErrNoBackup},
		"another archive": {forged(good, func([]entry) []entry { return []entry{file("photo.jpg", "x")} }), secretKey, ErrNoBackup},
		"cut in the head": {good[:60], secretKey, ErrCutShort},
		"cut in half":     {good[:len(good)/2], secretKey, ErrCutShort},
		"the last byte":   {good[:len(good)-1], secretKey, ErrCutShort},
		"a flipped bit":   {flipped, secretKey, ErrCutShort},
		"no database":     {forged(good, func(all []entry) []entry { return all[:len(all)-1] }), secretKey, ErrCutShort},
		"a newer schema":  {claims(func(f *Facts) { f.Schema++ }), secretKey, ErrNewer},
		"a newer format":  {claims(func(f *Facts) { f.Format = compressedFormat + 1 }), secretKey, ErrNewer},
		"a huge database": {claims(func(f *Facts) { f.Bytes = 1 << 49 }), secretKey, backup.ErrNoRoom},
		"a false size":    {claims(func(f *Facts) { f.Bytes = 5 }), secretKey, ErrNoBackup},
		"a huge secret":   {with(file("secrets/big", strings.Repeat("x", mostSmall+1))), secretKey, ErrNoBackup},
		"a parent":        {with(file("secrets/../../x", "x")), secretKey, ErrOutside},
		"an absolute":     {with(file(b.path("x"), "x")), secretKey, ErrOutside},
		"a link":          {with(entry{Header: tar.Header{Name: "secrets/x", Typeflag: tar.TypeSymlink, Linkname: b.db}}), secretKey, ErrOutside},
	} {
		if _, err := Open(t.Context(), bytes.NewReader(c.backup), c.key, b.db, db.Options{}); !errors.Is(err, c.want) || b.names() != nil {
			t.Errorf("%s: %v, want %v; left: %v", name, err, c.want, b.names())
		}
	}
}

func TestKeyAsPeopleGiveIt(t *testing.T) {
	typed := strings.NewReplacer("0", "o", "L", "1").Replace(secretKey[16:])
	for _, text := range []string{"\ufeff# a comment\r\n" + secretKey + "\r\n", strings.ToLower(secretKey[:30] + " \n" + secretKey[30:]), keyPrefix + typed,
		"\xff\xfe" + strings.Join(strings.Split(secretKey, ""), "\x00")} {
		if keys, err := readKeys(text); err != nil || keys[0].(*age.X25519Identity).String() != secretKey {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestSettingsStayInside(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	good := newBox(t, "centro").backUp()
	with := func(text string) []byte {
		return forged(good, func(all []entry) []entry { all[1] = file(settingsName, text); return all })
	}
	b := newBox(t, "", "private", "sk_private")
	for _, text := range []string{
		"[refund]\nurl = 'https://pay.example/'\ntoken-file = 'private'",
		"admin-password-file = 'secrets/../private'",
		"[effect.x]\nurl = 'https://pay.example/'\nclient-file = '" + b.path("private") + "'",
		"[[source]]\nname = 'x'\npreset = 'shopify@1'\nsecret-file = 'private'",
	} {
		if _, err := b.restore(with(text), db.Options{}); !errors.Is(err, ErrOutside) || len(b.names()) != 1 {
			t.Errorf("%s: %v, with %v", text, err, b.names())
		}
	}
	must(b.restore(with("db = 'other.db'\naddr = '0.0.0.0:80'\ninsecure = true\n[backup]\ndir = '.'"), db.Options{}))
	if c := b.config(); c.DB != b.db || c.Addr != "127.0.0.1:8080" || c.Insecure || c.Backup.Dir != "" {
		t.Errorf("the box's own settings have changed:\n%s", b.text("comanda.toml"))
	}
}

// Each write of an installation and of its undo asks for the disk's space first, and there the process ends.
func TestKillAtEachStep(t *testing.T) {
	testrun.Slow(t, "restores a file for each step")
	backup := newBox(t, "centro", "token", "sk", "comanda.toml", "[refund]\nurl = 'https://pay.example/'\ntoken-file = 'token'").backUp()
	for _, shop := range []string{"fresh", ""} {
		outcomes := map[string]bool{}
		for step, killed := 1, true; killed; step++ {
			b, left := newBox(t, shop), step
			if shop != "" {
				check(os.WriteFile(b.path("comanda.toml"), []byte("managed = true\n"), 0o600))
			}
			before := b.names()
			func() {
				defer func() {
					if why := recover(); why != nil && why != "kill" {
						panic(why)
					}
				}()
				done := must(b.restore(backup, db.Options{Space: func(dir string) (db.Space, error) {
					left--
					if left == 0 {
						panic("kill")
					}
					return db.Space{}, nil
				}}))
				check(done.Undo(t.Context()))
				killed = false
			}()
			must(Finish(t.Context(), b.db, db.Options{}))
			names, now := b.names(), b.shop()
			outcomes[now] = true
			if (now == "centro") != (len(b.config().Remote.Targets) == 1) || (now != "centro" && !slices.Equal(names, before)) {
				t.Errorf("step %d over %q: the shop %q with %v and\n%s", step, shop, now, names, b.text("comanda.toml"))
			}
		}
		if len(outcomes) != 2 {
			t.Errorf("over %q the kills ended in %v", shop, outcomes)
		}
	}
}

// The old file gets its second name by a link, or on FAT by a rename.
func TestKillBetweenTheTwoNames(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for _, keep := range []func(string, string) error{os.Link, os.Rename} {
		b := newBox(t, "fresh")
		p := planFor(must(backup.SwapAt(b.db)))
		check(errors.Join(p.save(t.Context(), db.Options{}), keep(b.db, p.Kept)))
		if found := must(Finish(t.Context(), b.db, db.Options{})); !found || len(b.names()) != 1 || b.shop() != "fresh" {
			t.Errorf("found %v, with %v", found, b.names())
		}
	}
}

func TestStandardToolsOpenIt(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	if _, err := exec.LookPath("age"); err != nil {
		t.Skip("age is not installed")
	}
	b := newBox(t, "", "key.txt", secretKey+"\n", "shop.tar.age", string(oldBox(t).backUp()))
	unpack := exec.Command("sh", "-c", "age -d -i key.txt -o shop.tar shop.tar.age && tar xf shop.tar")
	unpack.Dir = b.dir
	if out, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if c := b.config(); c.Remote.Targets[0].Token != "sk_refund" || !config.Managed([]byte(b.text("comanda.toml"))) {
		t.Errorf("the settings are\n%s", b.text("comanda.toml"))
	}
	if r := must(store.Restore(t.Context(), backup.RestoreRequest{From: b.db, To: b.path("new.db")}, db.Options{})); r.Shop != "centro" || !r.Manifest {
		t.Errorf("restored %+v", r)
	}
	check(filepath.WalkDir(b.path("secrets"), func(path string, e fs.DirEntry, err error) error {
		if !e.IsDir() && must(e.Info()).Mode().Perm() != 0o600 {
			t.Errorf("others may read %s", path)
		}
		return err
	}))
}

func TestURLAsAppDBIsNotBackedUp(t *testing.T) {
	const url = "mysql://shop:hunter2@db/shop"
	inFile, inEnvironment := newBox(t, "centro", "comanda.toml", "app-db = '"+url+"'\n"), newBox(t, "centro")
	inEnvironment.environ = []string{"COMANDA_APP_DB=" + url}
	for _, b := range []*box{inFile, inEnvironment} {
		_, _, err := b.line().Read(nil)
		if err == nil || !strings.Contains(err.Error(), "not a URL") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("a start with the URL: %v", err)
		}
		c := &Copy{files: map[string][]byte{}}
		check(c.collect(*b.line()))
		for name, text := range c.files {
			if bytes.Contains(text, []byte("hunter2")) {
				t.Errorf("%s has the password: %s", name, text)
			}
		}
	}
}
