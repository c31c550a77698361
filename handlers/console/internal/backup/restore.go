package backup

import (
	"io"
	"mime/multipart"
	"net/http"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/recovery"
	"comanda/store/backup"
	"comanda/store/login"
)

// deskState is what a restore is decided by: the chosen backup, and what the box has now.
type deskState struct {
	Loss        *recovery.Loss
	Found       []recovery.Found
	Drives      []driveRow // that may hold further backups
	Backup      *recovery.Backup
	Here        backup.Summary
	Lineage     backup.Lineage // of Here, or of the lost file
	HereDamaged bool           // so Here may lack its signs of trade
	NewUser     bool           // going on would lock the visitor out, so the form asks for a user
	HasKey      bool           // the owner has come in with the recovery key, and need not give it again

	Incoming backup.Summary // the file that would take this one's place; zero unless a backup is open

	Repair          *recovery.Repair    // nil before the first try
	Comparison      recovery.Comparison // of a ready one, on its page
	RepairNeedsUser bool                // NewUser for the repaired file, on that page
}

// HasShop reports whether the box has a shop of its own, and more than trials.
func (s *deskState) HasShop() bool { return s.Here.Matters || s.Here.Traded }

// OwnBox reports whether the opened backup's shop has run on this very box.
func (s *deskState) OwnBox() bool {
	return s.IsFormer() || ((s.Loss != nil || s.HasShop()) && !s.OtherShop())
}

// IsFormer reports whether the opened backup is of the shop that this box had before it began anew.
func (s *deskState) IsFormer() bool { return s.Lineage.Had(s.Backup.Identity, s.Backup.OpenedWith) }

// Opened reports whether there is a backup to decide on.
func (s *deskState) Opened() bool { return s.Backup != nil && !s.Backup.Sealed() }

// OtherShop reports whether the backup is not of the shop that this box has, or had.
func (s *deskState) OtherShop() bool {
	if s.IsFormer() {
		return false
	}
	if s.Loss != nil {
		return s.Loss.Shop != "" && s.Loss.Shop != s.Backup.Shop
	}
	return s.HasShop() && s.Here.Shop != s.Backup.Shop
}

// Barred reports whether another shop's trade stands in the way.
func (s *deskState) Barred() bool { return s.OtherShop() && s.Here.Traded }

// RestorePage is GET /restore. After a restore it tells how that has ended.
func (c *Pages) RestorePage(v *page.Visit) error {
	desk := c.Recovery
	if desk == nil {
		return c.showRestore(v, nil)
	}
	if loss, _ := desk.State(); loss.OfDisk() {
		return showDisk(v, loss)
	}
	if !v.HasFlash() { // a visitor whose own act was refused reads that, and leaves the outcome to the one who has acted
		if outcome := desk.TakeOutcome(); outcome != nil {
			return tellOutcome(v, outcome)
		}
	}
	if repair := desk.Repair(); repair != nil && repair.IsRunning {
		return showRepairing(v, repair)
	}
	s, err := readDesk(v, desk.Chosen())
	if err != nil {
		return err
	}
	if !s.Opened() {
		s.Found = desk.Find(v.Request().Context())
		s.Drives = drivesToSearch(v, s.Found)
	}
	if !s.Opened() && s.Repair.IsReady() {
		s.Comparison = s.Repair.Compare(v.Request().Context(), recovery.NewestOf(s.Lineage.Own, s.Found))
		repaired, err := expectRepaired(v, s)
		if err != nil {
			return err
		}
		s.RepairNeedsUser = repaired.NewUser
	}
	return c.showRestore(v, &s)
}

// showRestore takes a nil desk if no restore can be made here.
func (c *Pages) showRestore(v *page.Visit, desk *deskState) (err error) {
	v.LearnUses()
	var password *settings.PasswordPrompt
	if desk != nil {
		password, err = settings.AskForPassword(v)
		if err != nil {
			return err
		}
	}
	return v.Show(http.StatusOK, "restore", page.Sheet{Body: c.newRestoreView(v, desk, password)})
}

func readDesk(v *page.Visit, b *recovery.Backup) (s deskState, err error) {
	desk := v.Site.Recovery
	s = deskState{Backup: b, HasKey: desk.OwnersKey() != ""}
	s.Loss, _ = desk.State()
	s.Repair = desk.Repair()
	if s.Opened() {
		s.Incoming = b.Summary
	}
	s.Here, err = desk.Here(v.Request().Context())
	s.HereDamaged = err != nil // it is replaced too
	s.Lineage = desk.Lineage(v.Request().Context())
	users, err := v.Confirmers()
	closesLocalhost := (s.Loss != nil || !s.HasShop()) && v.Site.Gate.LoginCause(login.LocalLogin{HadSecret: true}) != "" // no file tells that the shop had no user
	needsUser := access.VisitorOf(v.Context).ByCode || desk.NeedsUser() || (s.Opened() && closesLocalhost)
	s.NewUser = len(users) == 0 && needsUser && (!s.Opened() || b.Owner == "")
	return s, err
}

// refuseRestore shows a known fault above the page /restore, and returns any other error.
func refuseRestore(v *page.Visit, err error) error {
	if fault := page.RestoreFault(err); fault != "" {
		return v.Tell("/restore", &page.Flash{Text: v.Lang.Say(string(fault)), Warn: true})
	}
	return err
}

// atDesk guards an act that needs the desk and a person.
func (c *Pages) atDesk(act func(*page.Visit) error) func(*page.Visit) error {
	return func(v *page.Visit) error {
		loss, _ := c.Recovery.State()
		switch {
		case access.VisitorOf(v.Context).ByToken():
			return page.Refusal{Status: http.StatusForbidden, Word: "error.forbidden"}
		case c.Recovery == nil, loss.OfDisk():
			return v.Back("/restore")
		}
		return refuseRestore(v, act(v))
	}
}

// openBackup is POST /restore: a backup, uploaded or picked, with its key. Nothing is replaced yet.
func (c *Pages) openBackup(v *page.Visit) error {
	r := v.Request()
	body := patientBody{r.Body, http.NewResponseController(v.Response())}
	r.Body = body
	_ = body.conn.SetWriteDeadline(time.Time{}) // a connection without deadlines has none to lift
	turn, err := c.Recovery.Begin()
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
		err = turn.Open(r.Context(), c.Recovery.OwnersKey()+key)
	}
	_ = body.conn.SetWriteDeadline(time.Now().Add(page.UploadSilence))
	if err != nil {
		return err
	}
	return v.Back("/restore")
}

// patientBody may take any time, as long as bytes keep coming.
type patientBody struct {
	io.ReadCloser
	conn *http.ResponseController
}

func (b patientBody) Read(p []byte) (int, error) {
	_ = b.conn.SetReadDeadline(time.Now().Add(page.UploadSilence)) // as above
	return b.ReadCloser.Read(p)
}

// readBackupForm streams the upload to the desk, and returns the other fields. key joins the typed text and the key's file.
func readBackupForm(r *http.Request, turn *recovery.Opening) (picked, key string, err error) {
	parts, err := r.MultipartReader()
	if err != nil {
		return "", "", page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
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
		text, _ := io.ReadAll(io.LimitReader(part, page.MostKeyText)) // the next part reports a broken body
		if part.FormName() == "backup" {
			picked = string(text)
		} else {
			key += "\n" + string(text)
		}
	}
	return "", "", page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
}
