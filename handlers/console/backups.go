package console

import (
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

// lacksBackup reports whether no recent backup is on another disk. PostgreSQL has its own.
func (opt Options) lacksBackup(tx *store.Tx) (bool, error) {
	if opt.Keeper == nil {
		return false, nil
	}
	now := time.UnixMilli(tx.Now())
	if opt.Backups != nil {
		if plain := opt.Backups.State(); plain.Elsewhere && now.Sub(plain.Last.MadeAt).Abs() < whole.Recent {
			return false, nil
		}
	}
	r, err := whole.ReadRecord(tx)
	return !r.Elsewhere(now), err
}

// backupsSheet is the data of the page Backups.
type backupsSheet struct {
	whole.Record
	NoFile  bool
	Lacking bool
	KeyName string
	Disks   []string
	Failure *flash // of the latest backup to the stick
}

// backups is GET /backups.
func (c *Console) backups(v *visit) error {
	s := backupsSheet{NoFile: c.opt.Keeper == nil}
	if !s.NoFile {
		err := v.view(func(tx *store.Tx) (err error) {
			if s.Record, err = whole.ReadRecord(tx); err == nil {
				s.Lacking, err = c.opt.lacksBackup(tx)
			}
			return err
		})
		if err != nil {
			return err
		}
		s.KeyName, s.Disks = whole.KeyName(s.Key.Detail), store.RemovableDisks(c.opt.DB.Path())
		if err := c.opt.Keeper.Failure(); err != nil {
			s.Failure = v.backupFault(err)
		}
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
	{whole.ErrNoRoom, "backups.fault.no_room"},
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
		return err
	}
	return v.done(backupsPath, v.lang.say("backups.key_done"))
}

// withoutDeadlines lets a request take as long as a large backup does.
func (v *visit) withoutDeadlines() *http.ResponseController {
	conn := http.NewResponseController(v.Response())
	_, _ = conn.SetReadDeadline(time.Time{}), conn.SetWriteDeadline(time.Time{}) // a server without deadlines has none to move
	return conn
}

// moving writes to a browser for as long as that goes on reading.
type moving struct {
	conn *http.ResponseController
	to   io.Writer
}

func (m moving) Write(p []byte) (int, error) {
	_ = m.conn.SetWriteDeadline(time.Now().Add(5 * time.Minute))
	return m.to.Write(p)
}

// download is POST /backups/download. By its length a browser notices one that was cut short.
func (c *Console) download(v *visit) error {
	if _, err := v.form(); err != nil {
		return err
	}
	conn := v.withoutDeadlines()
	err := c.opt.Keeper.Download(v.Request().Context(), v.who(), func(name string, size int64) io.Writer {
		h := v.Response().Header()
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
		h.Set("Content-Length", strconv.FormatInt(size, 10))
		return moving{conn, v.Response()}
	})
	if err != nil && !v.Response().Committed {
		return v.tell(backupsPath, v.backupFault(err))
	} else if err != nil {
		c.opt.Log.Warn("a download of a backup was cut short, or not recorded", "error", err)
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
