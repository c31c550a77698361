package console

import (
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/internal/recovery"
	"comanda/handlers/internal/whole"
	"comanda/store"
)

const (
	mostFound   = 20
	mostKeyText = 64 << 10
	// uploadSilence is how long an upload may send nothing. It has no other limit of time.
	uploadSilence = 2 * time.Minute
)

func (c *Console) restoreRoutes() []access.Route {
	return []access.Route{
		c.route(http.MethodGet, "/restore", access.Operate, c.restorePage),
		c.post("/restore", c.atDesk(c.openBackup)),
		c.post("/restore/act", c.atDesk(c.actOnBackup)),
		c.post("/restore/adopt", c.adopt),
		c.post("/restore/caught-up", c.catchUp),
		c.post("/restore/step", c.tickStep),
	}
}

// restoreSheet is the page /restore: the choice of a backup, or what the opened one holds.
type restoreSheet struct {
	Desk, Server bool // a restore can be made here; the database is PostgreSQL's
	Loss         *recovery.Loss
	Found        []recovery.Found
	Backup       *recovery.Backup
	Here         store.Glance
	HereDamaged  bool // so Here may lack its signs of trade
	NewUser      bool // going on would lock the visitor out, so the form asks for a user
	HasKey       bool // the owner has come in with the recovery key, and need not give it again
}

// HasShop reports whether the box has a shop of its own, and more than trials.
func (s *restoreSheet) HasShop() bool { return s.Here.Matters || s.Here.Traded }

// OwnBox reports whether the opened backup's shop has run on this very box.
func (s *restoreSheet) OwnBox() bool { return (s.Loss != nil || s.HasShop()) && !s.OtherShop() }

// Opened reports whether there is a backup to decide on.
func (s *restoreSheet) Opened() bool { return s.Backup != nil && !s.Backup.Sealed() }

// OtherShop reports whether the backup is not of the shop that this box has, or had.
func (s *restoreSheet) OtherShop() bool {
	if s.Loss != nil {
		return s.Loss.Shop != "" && s.Loss.Shop != s.Backup.Shop
	}
	return s.HasShop() && s.Here.Shop != s.Backup.Shop
}

// Barred reports whether another shop's trade stands in the way.
func (s *restoreSheet) Barred() bool { return s.OtherShop() && s.Here.Traded }

// Later is how many orders the box has more than the backup.
func (s *restoreSheet) Later() int64 { return max(0, s.Here.Orders-s.Backup.Orders) }

// restorePage is GET /restore. After a restore it tells how that has ended.
func (c *Console) restorePage(v *visit) error {
	s, desk := restoreSheet{Server: c.opt.DB.Folder() == ""}, c.opt.Recovery
	if desk == nil {
		return v.show(http.StatusOK, "restore", sheet{Body: &s})
	}
	if loss, _ := desk.State(); loss.OfDisk() {
		return v.showDisk(loss)
	}
	if outcome := desk.TakeOutcome(); outcome != nil {
		return v.tellOutcome(outcome)
	}
	s, err := v.readDesk(desk.Chosen())
	if err != nil {
		return err
	}
	if !s.Opened() {
		s.Found = desk.Find(v.Request().Context())
		s.Found = s.Found[:min(len(s.Found), mostFound)]
	}
	return v.show(http.StatusOK, "restore", sheet{Body: &s})
}

func (v *visit) readDesk(b *recovery.Backup) (s restoreSheet, err error) {
	desk := v.console.opt.Recovery
	s = restoreSheet{Desk: true, Backup: b, HasKey: desk.OwnersKey() != ""}
	s.Loss, _ = desk.State()
	s.Here, err = desk.Here(v.Request().Context())
	s.HereDamaged = err != nil // it is replaced too
	users, err := v.confirmers()
	s.NewUser = len(users) == 0 && (access.VisitorOf(v.Context).ByCode || desk.NeedsUser()) && (!s.Opened() || b.Owner == "")
	return s, err
}

// restoreFaults are the errors after which the page /restore says what to do.
var restoreFaults = []struct {
	err  error
	word accessFault
}{
	{whole.ErrNoKey, "restore.fault.no_key"},
	{whole.ErrWrongKey, "restore.fault.wrong_key"},
	{whole.ErrCutShort, "restore.fault.cut"},
	{whole.ErrNewer, "restore.fault.newer"},
	{whole.ErrNoBackup, "restore.fault.no_backup"},
	{whole.ErrOutside, "restore.fault.outside"},
	{whole.ErrNoRoom, "restore.fault.no_room"},
	{recovery.ErrBusy, "restore.fault.busy"},
	{recovery.ErrChanged, "restore.fault.changed"},
	{recovery.ErrBack, "restore.fault.back"},
	{recovery.ErrGone, "restore.fault.gone"},
	{recovery.ErrIncomplete, "restore.fault.incomplete"},
}

// restoreFault is the message for an error, or "".
func restoreFault(err error) accessFault {
	for _, f := range restoreFaults {
		if errors.Is(err, f.err) {
			return f.word
		}
	}
	fault, _ := errors.AsType[accessFault](err)
	return fault
}

// refuseRestore shows a known fault above the page /restore, and returns any other error.
func (v *visit) refuseRestore(err error) error {
	if fault := restoreFault(err); fault != "" {
		return v.tell("/restore", &flash{Text: v.lang.say(string(fault)), Warn: true})
	}
	return err
}

// atDesk guards an act that needs the desk and a person.
func (c *Console) atDesk(act func(*visit) error) func(*visit) error {
	return func(v *visit) error {
		loss, _ := c.opt.Recovery.State()
		switch {
		case access.VisitorOf(v.Context).ByToken():
			return refusal{http.StatusForbidden, "error.forbidden", ""}
		case c.opt.Recovery == nil, loss.OfDisk():
			return v.back("/restore")
		}
		return v.refuseRestore(act(v))
	}
}

// openBackup is POST /restore: a backup, uploaded or picked, with its key. Nothing is replaced yet.
func (c *Console) openBackup(v *visit) error {
	r := v.Request()
	body := patientBody{r.Body, http.NewResponseController(v.Response())}
	r.Body = body
	_ = body.conn.SetWriteDeadline(time.Time{}) // a connection without deadlines has none to lift
	turn, err := c.opt.Recovery.Begin()
	var picked, key string
	if err == nil {
		defer turn.End()
		picked, key, err = readBackupForm(r, turn)
	}
	_, _ = io.Copy(io.Discard, body) // a browser shows no answer before it has sent all
	_ = body.conn.SetReadDeadline(time.Time{})
	if err == nil {
		err = turn.Pick(r.Context(), picked)
	}
	if err == nil {
		err = turn.Open(r.Context(), c.opt.Recovery.OwnersKey()+key)
	}
	_ = body.conn.SetWriteDeadline(time.Now().Add(uploadSilence))
	if err != nil {
		return err
	}
	return v.back("/restore")
}

// patientBody may take any time, as long as bytes keep coming.
type patientBody struct {
	io.ReadCloser
	conn *http.ResponseController
}

func (b patientBody) Read(p []byte) (int, error) {
	_ = b.conn.SetReadDeadline(time.Now().Add(uploadSilence)) // as above
	return b.ReadCloser.Read(p)
}

// readBackupForm streams the upload to the desk, and returns the other fields. key joins the typed text and the key's file.
func readBackupForm(r *http.Request, turn *recovery.Opening) (picked, key string, err error) {
	parts, err := r.MultipartReader()
	if err != nil {
		return "", "", refusal{http.StatusBadRequest, "error.form", ""}
	}
	for range 8 {
		var part *multipart.Part
		if part, err = parts.NextPart(); err == io.EOF {
			return picked, key, nil
		} else if err != nil {
			return "", "", recovery.ErrIncomplete
		}
		if part.FormName() == "file" && part.FileName() != "" {
			if err := turn.Upload(part.FileName(), max(0, r.ContentLength), part); err != nil {
				return "", "", err
			}
			continue
		}
		text, _ := io.ReadAll(io.LimitReader(part, mostKeyText)) // the next part reports a broken body
		if part.FormName() == "backup" {
			picked = string(text)
		} else {
			key += "\n" + string(text)
		}
	}
	return "", "", refusal{http.StatusBadRequest, "error.form", ""}
}
