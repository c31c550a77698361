package tickets

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
)

const logRows = 50

// relayData is what is read for the page of the relays.
type relayData struct {
	Relays       []outbox.Relay
	Paused       bool
	Grounded     []page.Sentence // why no resume would help
	Processing   []outbox.Ticket // the newest tickets first, page.PageRows at the most
	Names        page.Aggregates // of Processing
	Targets      []acts.Target
	Settings     []page.Setting
	Log          []outbox.OperatorAction
	HasAdditions bool  // Log also says who has added tickets
	Older        int64 // the number below which the log's next page begins; 0 on the last
	Database     string
	IsOnServer   bool // the database is no file
	IsHeld       bool
	Shop         string
	Backup       backup.BackupState
}

func (c *Pages) relay(v *page.Visit) error {
	d := relayData{
		Settings:   c.settingsInForce(v),
		Database:   c.DB.Path(),
		IsOnServer: c.DB.Folder() == "",
		IsHeld:     c.Hold() != "",
		Grounded:   v.Lang.TroubleSentences(c.DB.Views.GroundTroubles()),
	}
	d.HasAdditions = v.QueryParam("log") == "all"
	first, err := page.Before(v)
	if err != nil {
		return err
	}
	err = v.View(func(tx *outbox.Tx) (err error) {
		return tx.Together(db.Into(&d.Shop, tx.Shop), db.Into(&d.Relays, tx.Relays), db.Into(&d.Paused, tx.Paused),
			func() (err error) {
				if d.Processing, err = tx.Tickets(outbox.TicketFilter{Status: outbox.StatusProcessing, Limit: page.PageRows, Brief: true}); err == nil {
					d.Names, err = page.NameAggregates(tx, d.Processing...)
				}
				return err
			},
			func() (err error) { d.Targets, err = acts.Targets(tx, c.TargetNames); return err },
			func() error { return d.readLog(tx, first) })
	})
	if err != nil {
		return err
	}
	if v.Uses.NoShop() {
		d.Targets = slices.DeleteFunc(d.Targets, page.IsIdleBuiltIn)
	}
	if len(d.Log) > logRows {
		d.Log = d.Log[:logRows]
		d.Older = d.Log[logRows-1].ID
	}
	every := 15
	if c.Backups != nil {
		if d.Backup = c.Backups.State(); d.Backup.Doing != "" {
			every = 2
		}
	}
	return v.Show(http.StatusOK, "relay", page.Sheet{Live: first == 0, Every: every, Body: newRelayView(v.Lang, &d)})
}

func (d *relayData) readLog(tx *outbox.Tx, before int64) (err error) {
	read := tx.OperatorLogWithoutAdditions
	if d.HasAdditions {
		read = tx.OperatorLog
	}
	d.Log, err = read(before, logRows+1)
	return err
}

// setRelay is POST /relay with do=pause or resume. The page's button sends do=ask, for the question before a pause.
func (c *Pages) setRelay(v *page.Visit) error {
	paused, err := readPauses(v)
	if v.Request().PostForm.Get("do") == "ask" {
		return v.Show(http.StatusOK, "pause", page.Sheet{Path: "/relay"})
	}
	if err != nil {
		return err
	}
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error { return tx.Pause(paused, v.Who()) })
	if err != nil {
		return err
	}
	return tellPause(v, "/relay", paused, v.Lang.Say("party.all"), "")
}

// setTarget is POST /targets/{name} with do=pause or resume, and a reason for a pause.
func (c *Pages) setTarget(v *page.Visit) error {
	name := v.ID()
	paused, err := readPauses(v)
	if err != nil {
		return err
	}
	reason := v.Request().PostFormValue("reason")
	if err := acts.CheckReason(reason); err != nil {
		return page.ActRefusal(err)
	}
	var was, is acts.Target
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		was, err = acts.FindTarget(tx, c.TargetNames, name)
		if err != nil {
			return err
		}
		if !paused {
			return tx.ResumeTarget(name, v.Who())
		}
		if err := tx.PauseTarget(name, v.Who(), reason); err != nil {
			return err
		}
		is, err = acts.FindTarget(tx, c.TargetNames, name)
		return err
	})
	if err != nil {
		return err
	}
	if !paused && was.Cautious() {
		back := page.OwnPath(cmp.Or(v.Request().PostFormValue("back"), "/relay"))
		return v.Done(back, page.Capitalized(v.Lang.Say("result.tries_next", "Target", page.Capitalized(v.Lang.Party(name)))))
	}
	return tellPause(v, targetPath(name), paused, v.Lang.PartyAt(was), pauseNote(v.Lang, is))
}

// tellPause says that a target, or everything, was paused or resumed. path takes the form that resumes it, and note follows a pause.
func tellPause(v *page.Visit, path string, paused bool, subject, note string) error {
	to := page.OwnPath(cmp.Or(v.Request().PostFormValue("back"), "/relay"))
	if !paused {
		return v.Done(to, page.Capitalized(v.Lang.Say("result.resumed", "Target", subject)))
	}
	text := page.Capitalized(v.Lang.Say("result.paused", "Target", subject))
	if note != "" {
		text += " " + note
	}
	return v.Done(to, text, page.Undo{Path: path, Fields: url.Values{"do": {"resume"}}})
}

// readPauses reads whether a form pauses or resumes.
func readPauses(v *page.Visit) (bool, error) {
	f, err := v.Form()
	if err != nil {
		return false, err
	}
	switch f.Get("do") {
	case "pause":
		return true, nil
	case "resume":
		return false, nil
	}
	return false, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
}

// sendSample is POST /sample, for the demo only: it sends a sample order through the webhook.
func (c *Pages) sendSample(v *page.Visit) error {
	if c.Sample == nil {
		return outbox.ErrNotFound
	}
	id, err := c.Sample(v.Request().Context())
	if err != nil {
		return page.Refusal{Status: http.StatusBadGateway, Word: "error.sample", Detail: err.Error()}
	}
	return v.Done(page.OrderPath(id), v.Lang.Say("result.sample"))
}

// settingsInForce are the settings of the process, with require-login on if localhost needs a login for another reason.
func (c *Pages) settingsInForce(v *page.Visit) []page.Setting {
	all := slices.Clone(c.Settings)
	for i, s := range all {
		if s.Name == "--require-login" && s.Value != "true" && v.Site.Gate.LoginRequired() {
			all[i].Value, all[i].Origin = "true", v.Lang.Say("login.origin")
		}
	}
	return all
}
