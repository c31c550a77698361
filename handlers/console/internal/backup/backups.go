package backup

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
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/drives"
	"comanda/handlers/ops/offsite"
	"comanda/handlers/ops/whole"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// BackupStatus is that of the whole backups, with the bucket's and the plain ones of --backup-dir among the copies. It
// needs a Keeper.
func (c *Pages) BackupStatus(tx *outbox.Tx) (whole.Status, error) {
	status, err := c.Keeper.Status(tx)
	if err != nil {
		return status, err
	}
	bucket, err := c.OffsiteStatus(tx)
	if bucket != nil {
		status.Newest = status.Newest.Or(bucket.Newest, time.UnixMilli(tx.Now()))
	}
	if c.Backups == nil {
		return status, err
	}
	if plain := c.Backups.State(); plain.Elsewhere {
		status.Newest = status.Newest.Or(whole.Newest{At: plain.Last.MadeAt}, time.UnixMilli(tx.Now()))
	}
	return status, err
}

// LacksBackup reports whether no recent backup is on another disk. PostgreSQL has its own.
func (c *Pages) LacksBackup(tx *outbox.Tx) (bool, error) {
	if c.Keeper == nil {
		return false, nil
	}
	status, err := c.BackupStatus(tx)
	return !status.Newest.Counts(time.UnixMilli(tx.Now())), err
}

// BackupSentence says how old the newest copy on another disk is.
func BackupSentence(l *page.Language, newest whole.Newest, now time.Time) page.Sentence {
	if newest.At.IsZero() {
		return page.Sentence{Level: "warn", Text: l.Say("backups.missing"), Link: page.BackupsPath}
	}
	word := "backups.newest"
	if newest.Download {
		word = "backups.newest_download"
	} else if newest.Current {
		word = "backups.newest_current"
	}
	text := l.Say(word, "Age", minutesText(l, newest.Age(now)))
	if !newest.Counts(now) {
		return page.Sentence{Level: "warn", Text: l.Say("backups.missing") + " " + text, Link: page.BackupsPath}
	}
	return page.Sentence{Level: "good", Text: text, Link: page.BackupsPath}
}

// minutesText is age without seconds, and at least one minute.
func minutesText(l *page.Language, d time.Duration) string {
	if d >= time.Hour {
		return l.Age(d.Milliseconds())
	}
	return l.Say("backups.minutes", "Minutes", max(1, int64(d/time.Minute)))
}

// backups is GET /backups.
func (c *Pages) backups(v *page.Visit) error {
	if c.Keeper == nil {
		return v.Show(http.StatusOK, "backups", page.Sheet{Body: backupsView{IsOnPostgres: true}})
	}
	var status whole.Status
	var bucket *offsite.Status
	err := v.View(func(tx *outbox.Tx) (err error) {
		status, err = c.BackupStatus(tx)
		if err != nil {
			return err
		}
		bucket, err = c.OffsiteStatus(tx)
		return err
	})
	if err != nil {
		return err
	}
	var password *settings.PasswordPrompt
	if access.VisitorOf(v.Context).MayOperate() {
		password, err = settings.AskForPassword(v)
		if err != nil {
			return err
		}
	}
	view := c.newBackupsView(v, status, password)
	view.Offsite = c.newOffsiteCard(v, bucket, status.Key.ID != 0)
	return v.Show(http.StatusOK, "backups", page.Sheet{Body: view})
}

var backupFaults = []struct {
	err  error
	word string
}{
	{drives.Unformatted, "backups.drive.unformatted"}, // these say more than the ErrStickGone that comes with them
	{drives.Unsupported, "backups.drive.unsupported"},
	{drives.InFstab, "backups.drive.in_fstab"},
	{drives.InUse, "backups.drive.in_use"},
	{drives.Duplicate, "backups.drive.duplicate"},
	{drives.ReadOnly, "backups.drive.read_only"},
	{drives.Full, "backups.fault.full"},
	{drives.Failed, "backups.drive.failed"},
	{drives.NoResponse, "backups.drive.no_response"},
	{drives.Absent, "backups.fault.gone"},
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
func backupFault(v *page.Visit, err error) *page.Flash {
	if fault, ok := errors.AsType[page.AccessFault](err); ok {
		return &page.Flash{Text: v.Lang.Say(string(fault)), Warn: true}
	}
	for _, f := range backupFaults {
		if errors.Is(err, f.err) {
			return &page.Flash{Text: v.Lang.Say(f.word), Warn: true}
		}
	}
	word := "backups.fault.other"
	if errors.Is(err, whole.ErrFlawed) {
		word = "backups.fault.flawed"
	}
	return &page.Flash{Text: v.Lang.Say(word), Warn: true, Notes: []string{translate.Text(err)}}
}

// showKey is POST /backups/key. Only its own answer has the key, and no backup is made for it before the owner has kept it.
func (c *Pages) showKey(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if _, err = v.ConfirmPerson(f); errors.As(err, new(page.AccessFault)) {
		return v.Tell(page.BackupsPath, backupFault(v, err))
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
	name := whole.KeyName(public)
	view := recoveryKeyView{
		Name:     name,
		Secret:   secret,
		Public:   public,
		MadeAt:   c.DB.Now().UnixMilli(),
		FileName: "comanda-key-" + name + ".txt",
		FileHref: template.URL(file),
	}
	return v.Show(http.StatusOK, "recovery_key", page.Sheet{Path: page.BackupsPath, Body: view})
}

// keyIsKept is POST /backups/key/kept. It takes only the key that was shown last.
func (c *Pages) keyIsKept(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if shown := c.shownKey.Load(); shown == nil || *shown != f.Get("public") {
		return v.Tell(page.BackupsPath, &page.Flash{Text: v.Lang.Say("backups.fault.stale_key"), Warn: true})
	}
	if err := c.Keeper.SetKey(v.Request().Context(), f.Get("public"), v.Who()); err != nil {
		return v.Tell(page.BackupsPath, backupFault(v, err))
	}
	return v.Done(page.BackupsPath, v.Lang.Say("backups.key_done"))
}

// withoutDeadlines lets a request take as long as a large backup does.
func withoutDeadlines(v *page.Visit) *http.ResponseController {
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
func (c *Pages) download(v *page.Visit) error {
	if _, err := v.Form(); err != nil {
		return err
	}
	conn := withoutDeadlines(v)
	err := c.Keeper.Download(v.Request().Context(), v.Who(), access.OnThisMachine(v.Request()), func(name string, size int64) io.Writer {
		h := v.Response().Header()
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
		h.Set("Content-Length", strconv.FormatInt(size, 10))
		h.Set("X-Accel-Buffering", "no") // or nginx takes the whole backup, and it counts although the browser has left
		return &toBrowser{v.Request().Context(), conn, v.Response(), size}
	})
	if err != nil && !v.Response().Committed {
		return v.Tell(page.BackupsPath, backupFault(v, err))
	} else if err != nil {
		c.Log.Warn("a download of a backup was cut short", "error", err)
	}
	return nil
}

// changeStick is POST /backups/stick, with a folder, or with do=now or do=stop.
func (c *Pages) changeStick(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	withoutDeadlines(v)
	ctx, word := v.Request().Context(), "backups.stick_done"
	switch f.Get("do") {
	case "stop":
		word, err = "backups.stopped", c.Keeper.GiveUp(ctx, v.Who())
	case "now":
		word, err = "backups.written", c.Keeper.WriteNow(ctx, v.Who())
	default:
		err = c.Keeper.Choose(ctx, strings.Trim(f.Get("folder"), " \t\r\n\"'"), v.Who())
	}
	if err != nil {
		return v.Tell(page.BackupsPath, backupFault(v, err))
	}
	return v.Done(page.BackupsPath, v.Lang.Say(word))
}
