package console

import (
	"net/url"
	"slices"

	"comanda/schema/trouble"
	"comanda/store"
)

// hold says why this server sends nothing, as the end of a message's id; "" if it may send.
func (c *Console) hold() string {
	loss, looking := c.opt.Recovery.State()
	ground := c.opt.DB.Grounding().Ground
	switch {
	case looking:
		return "looks"
	case loss != nil:
		return string(loss.Kind)
	case ground == store.GroundHeld:
		return "held"
	case ground == store.GroundForeign:
		return "foreign"
	}
	return ""
}

// adopt is POST /restore/adopt: the owner confirms that the old box is off.
func (c *Console) adopt(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	if hold := c.hold(); (hold != "held" && hold != "foreign") || c.opt.Restart == nil {
		return v.back("/")
	}
	if _, err := v.confirmPerson(f); err != nil {
		return v.refuseRestore(err)
	}
	if err := c.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) error { return tx.Log(v.who(), "old box off", "", "") }); err != nil {
		return err
	}
	return v.restart("/attention", &flash{Text: v.lang.say("hold.ended")}, Restart{Adopt: true})
}

// missingTarget is a real target of a restored file whose settings were lost.
type missingTarget struct {
	Name, Host string
	HasForm    bool
}

// afterRestore is the part of the first page that a restore adds.
type afterRestore struct {
	epoch   store.Epoch
	waiting store.GapRefunds
	list    checklist
	Missing []missingTarget
}

func (a *afterRestore) read(tx *store.Tx, opt Options) (err error) {
	if a.epoch, err = tx.Epoch(); err != nil || a.epoch.Number == 0 {
		return err
	}
	if a.waiting, err = tx.AwaitingCatchUp(); err != nil {
		return err
	}
	a.list, err = readChecklist(tx, a.epoch)
	if err != nil {
		return err
	}
	a.Missing, err = readMissing(tx, opt)
	return err
}

// unfinished reports whether the latest restore still needs a person.
func (a *afterRestore) unfinished() bool {
	return a.epoch.Open() || len(a.waiting) > 0 || a.list.Left() > 0
}

// nextStep is the first page's sentence about an unfinished restore.
func (a *afterRestore) nextStep(l *language) string {
	switch {
	case a.epoch.Promoted && a.list.Left() > 0:
		return l.say("restored.say_steps_promoted", "N", a.list.Left())
	case a.epoch.Promoted && a.epoch.Open():
		return l.say("restored.say_promoted")
	case a.epoch.Promoted:
		return l.say("restored.say_left_promoted")
	case a.list.Left() > 0:
		return l.say("restored.say_steps", "N", a.list.Left())
	case a.epoch.Open():
		return l.say("restored.say")
	}
	return l.say("restored.say_left")
}

func readMissing(tx *store.Tx, opt Options) (all []missingTarget, err error) {
	if lacks, err := tx.LacksSettings(); !lacks || opt.Missing == nil {
		return nil, err
	}
	names, err := opt.Missing(tx)
	for _, name := range names {
		t, err := tx.Target(name)
		if err != nil {
			return nil, err
		}
		m := missingTarget{Name: name, HasForm: opt.Setup != nil && partyOf(name) != "other"}
		if u, err := url.Parse(t.Address); err == nil {
			m.Host = u.Host
		}
		all = append(all, m)
	}
	return all, err
}

// untold leaves out of the server's troubles each target that the page asks for by a form. While the file is held it leaves
// out every warning, since nothing can be mended yet.
func (a *afterRestore) untold(ofServer trouble.List, held bool) trouble.List {
	if held {
		return ofServer.AtLeast(trouble.Fault)
	}
	return slices.DeleteFunc(slices.Clone(ofServer), func(t trouble.Trouble) bool {
		isMissing := slices.ContainsFunc(a.Missing, func(m missingTarget) bool { return m.Name == t.Subject })
		return t.Code == trouble.TargetUnaddressed && isMissing
	})
}

// sentencesAfterRestore is sentences, led by the owner's next steps after a restore.
func (v *visit) sentencesAfterRestore(s *counterSheet, troubles trouble.List) (all []sentence) {
	l, a, hold := v.lang, &s.Restore, v.console.hold()
	if hold != "" {
		s.Paused, s.Oldest = false, 0 // no relay is to blame
		all = append(all, sentence{"bad", l.say("hold.is." + hold), "", "/restore"})
	}
	if v.console.opt.DB.Held() { // nothing can be mended yet
		a.Missing, s.Left = nil, nil
	}
	for _, m := range a.Missing {
		all = append(all, sentence{"bad", l.say("missing.say", "Party", l.party(m.Name)), "", "#missing"})
	}
	if a.unfinished() && hold == "" {
		text := a.nextStep(l)
		if len(a.waiting) > 0 {
			text += " " + l.say("restored.waiting", "N", len(a.waiting), "Sums", l.sums(a.waiting))
			s.Stuck = a.withoutListed(s.Stuck)
		}
		all = append(all, sentence{"warn", text, "", "/attention#restored"})
	}
	others := v.sentences(s, troubles)
	if len(all) > 0 && others[0].Level != "bad" && others[0].Link == "" { // "all is well"
		others = others[1:]
	}
	return append(all, others...)
}
