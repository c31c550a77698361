package console

import (
	"context"
	"encoding/base64"
	"errors"
	"html/template"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/internal/whole"
	"comanda/store"
	"comanda/store/wake"
)

const backupsPath = "/backups"

func (c *Console) backupRoutes() []access.Route {
	onFile := func(act func(*visit) error) func(*visit) error {
		return func(v *visit) error {
			if c.opt.Keeper == nil {
				return refusal{http.StatusConflict, "backup.server", ""}
			}
			return act(v)
		}
	}
	return []access.Route{
		c.get(backupsPath, c.backups),
		c.post("/backups/key", onFile(c.showKey)),
		c.post("/backups/key/kept", onFile(c.keyIsKept)),
		c.post("/backups/download", onFile(c.download)),
		c.post("/backups/stick", onFile(c.changeStick)),
	}
}

// backupStatus is that of the whole backups, with the plain ones of --backup-dir among the copies. It needs a Keeper.
func (opt Options) backupStatus(tx *store.Tx) (whole.Status, error) {
	status, err := opt.Keeper.Status(tx)
	if opt.Backups == nil {
		return status, err
	}
	if plain := opt.Backups.State(); plain.Elsewhere {
		status.Newest = status.Newest.Or(whole.Newest{At: plain.Last.MadeAt}, time.UnixMilli(tx.Now()))
	}
	return status, err
}

// lacksBackup reports whether no recent backup is on another disk. PostgreSQL has its own.
func (opt Options) lacksBackup(tx *store.Tx) (bool, error) {
	if opt.Keeper == nil {
		return false, nil
	}
	status, err := opt.backupStatus(tx)
	return !status.Newest.Counts(time.UnixMilli(tx.Now())), err
}

// backupSentence says how old the newest copy on another disk is.
func (l *language) backupSentence(newest whole.Newest, now time.Time) sentence {
	if newest.At.IsZero() {
		return sentence{"warn", l.say("backups.missing"), "", backupsPath}
	}
	word := "backups.newest"
	if newest.Download {
		word = "backups.newest_download"
	} else if newest.Current {
		word = "backups.newest_current"
	}
	text := l.say(word, "Age", l.minutes(newest.Age(now)))
	if !newest.Counts(now) {
		return sentence{"warn", l.say("backups.missing") + " " + text, "", backupsPath}
	}
	return sentence{"good", text, "", backupsPath}
}

// minutes is age without seconds, and at least one minute.
func (l *language) minutes(d time.Duration) string {
	if d >= time.Hour {
		return l.age(d.Milliseconds())
	}
	return l.say("backups.minutes", "Minutes", max(1, int64(d/time.Minute)))
}

// backupsSheet is the data of the page Backups.
type backupsSheet struct {
	whole.Status
	NoFile  bool
	Says    sentence
	Every   string // how often the stick gets a backup
	Large   bool   // the file is why that is not more often
	KeyName string
	Disks   []string
	Failure *flash // of the latest backup to the stick
}

// backups is GET /backups.
func (c *Console) backups(v *visit) error {
	keeper := c.opt.Keeper
	if keeper == nil {
		return v.show(http.StatusOK, "backups", sheet{Body: backupsSheet{NoFile: true}})
	}
	s := backupsSheet{Every: v.lang.minutes(keeper.Interval()), Large: keeper.Interval() > whole.MostLost, Disks: store.RemovableDisks(keeper.File())}
	err := v.view(func(tx *store.Tx) (err error) { s.Status, err = c.opt.backupStatus(tx); return err })
	if err != nil {
		return err
	}
	s.Says, s.KeyName = v.lang.backupSentence(s.Newest, c.opt.DB.Now()), whole.KeyName(s.Key.Detail)
	if err := keeper.Failure(); err != nil {
		s.Failure = v.backupFault(err)
	}
	return v.show(http.StatusOK, "backups", sheet{Body: s})
}

var backupFaults = []struct {
	err  error
	word string
}{
	{whole.ErrStickGone, "backups.fault.gone"},
	{whole.ErrStickFull, "backups.fault.full"},
	{whole.ErrStickLocked, "backups.fault.locked"},
	{whole.ErrNoFolder, "backups.fault.no_folder"},
	{whole.ErrUnsaved, "backups.fault.unsaved"},
	{whole.ErrOldKeyKept, "backups.fault.old_key"},
	{whole.ErrBusy, "backups.fault.busy"},
	{whole.ErrKeyless, "backups.fault.keyless"},
}

// backupFault says what to do about an error.
func (v *visit) backupFault(err error) *flash {
	if fault, ok := errors.AsType[accessFault](err); ok {
		return &flash{Text: v.lang.say(string(fault)), Warn: true}
	}
	for _, f := range backupFaults {
		if errors.Is(err, f.err) {
			return &flash{Text: v.lang.say(f.word), Warn: true}
		}
	}
	word := "backups.fault.other"
	if errors.Is(err, whole.ErrFlawed) {
		word = "backups.fault.flawed"
	}
	return &flash{Text: v.lang.say(word), Warn: true, Notes: []string{err.Error()}}
}

// showKey is POST /backups/key. Only its own answer has the key, and no backup is made for it before the owner has kept it.
func (c *Console) showKey(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	if _, err = v.confirmPerson(f); errors.As(err, new(accessFault)) {
		return v.tell(backupsPath, v.backupFault(err))
	} else if err != nil {
		return err
	}
	secret, public, err := whole.NewKey()
	if err != nil {
		return err
	}
	c.shownKey.Store(&public)
	file := "data:application/octet-stream;base64," + base64.StdEncoding.EncodeToString([]byte(whole.KeyFile(secret, public)))
	v.Response().Header().Set("Cache-Control", "no-store")
	return v.show(http.StatusOK, "recovery_key", sheet{Path: backupsPath, Body: map[string]any{
		"Secret": secret, "Public": public, "Name": whole.KeyName(public), "File": template.URL(file), "At": c.opt.DB.Now().UnixMilli()}})
}

// keyIsKept is POST /backups/key/kept. It takes only the key that was shown last.
func (c *Console) keyIsKept(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	if shown := c.shownKey.Load(); shown == nil || *shown != f.Get("public") {
		return v.tell(backupsPath, &flash{Text: v.lang.say("backups.fault.stale_key"), Warn: true})
	}
	if err := c.opt.Keeper.SetKey(v.Request().Context(), f.Get("public"), v.who()); err != nil {
		return v.tell(backupsPath, v.backupFault(err))
	}
	return v.done(backupsPath, v.lang.say("backups.key_done"))
}

// withoutDeadlines lets a request take as long as a large backup does.
func (v *visit) withoutDeadlines() *http.ResponseController {
	conn := http.NewResponseController(v.Response())
	_, _ = conn.SetReadDeadline(time.Time{}), conn.SetWriteDeadline(time.Time{}) // a server without deadlines has none to move
	return conn
}

// toBrowser writes a download for as long as the browser goes on reading.
type toBrowser struct {
	request context.Context
	conn    *http.ResponseController
	to      io.Writer
	left    int64 // bytes
}

// lastByteWaits is the time in which a browser that has left is noticed. The network's buffers take the end of a backup,
// so no write would fail.
const lastByteWaits = time.Second

func (b *toBrowser) Write(p []byte) (int, error) {
	_ = b.conn.SetWriteDeadline(time.Now().Add(5 * time.Minute))
	b.left -= int64(len(p))
	if b.left > 0 || len(p) == 0 {
		return b.to.Write(p)
	}
	last := len(p) - 1
	if err := b.send(p[:last]); err != nil {
		return 0, err
	}
	if err := wake.Sleep(b.request, lastByteWaits); err != nil {
		return last, err
	}
	if err := b.send(p[last:]); err != nil {
		return last, err
	}
	return len(p), nil
}

func (b *toBrowser) send(p []byte) error {
	if _, err := b.to.Write(p); err != nil {
		return err
	}
	return b.conn.Flush()
}

// download is POST /backups/download. By its length a browser notices one that was cut short.
func (c *Console) download(v *visit) error {
	if _, err := v.form(); err != nil {
		return err
	}
	conn := v.withoutDeadlines()
	err := c.opt.Keeper.Download(v.Request().Context(), v.who(), access.OnThisMachine(v.Request()), func(name string, size int64) io.Writer {
		h := v.Response().Header()
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
		h.Set("Content-Length", strconv.FormatInt(size, 10))
		return &toBrowser{v.Request().Context(), conn, v.Response(), size}
	})
	if err != nil && !v.Response().Committed {
		return v.tell(backupsPath, v.backupFault(err))
	} else if err != nil {
		c.opt.Log.Warn("a download of a backup was cut short", "error", err)
	}
	return nil
}

// changeStick is POST /backups/stick, with a folder, or with do=now or do=stop.
func (c *Console) changeStick(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	v.withoutDeadlines()
	ctx, word := v.Request().Context(), "backups.stick_done"
	switch f.Get("do") {
	case "stop":
		word, err = "backups.stopped", c.opt.Keeper.GiveUp(ctx, v.who())
	case "now":
		word, err = "backups.written", c.opt.Keeper.WriteNow(ctx, v.who())
	default:
		err = c.opt.Keeper.Choose(ctx, strings.Trim(f.Get("folder"), " \t\r\n\"'"), v.who())
	}
	if err != nil {
		return v.tell(backupsPath, v.backupFault(err))
	}
	return v.done(backupsPath, v.lang.say(word))
}
