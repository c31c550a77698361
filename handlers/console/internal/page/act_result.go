package page

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"comanda/handlers/acts"
	"comanda/store/outbox"
)

func ActRefusal(err error) error {
	var p acts.Problem
	if errors.As(err, &p) {
		return Refusal{http.StatusUnprocessableEntity, "error.act", p.Error()}
	}
	return err
}

// Continued is this page's address for the matches below a number.
func (v *Visit) Continued(below int64) string {
	q := v.Request().URL.Query()
	q.Set("before", strconv.FormatInt(below, 10))
	return v.Path() + "?" + q.Encode()
}

// NextOf reads the address of further matches from a confirmed form; "" if there is none.
func NextOf(f url.Values) string {
	if next := OwnPath(f.Get("next")); next != "/" {
		return next
	}
	return ""
}

// mostNotes is how many of the items that an act left alone are explained after it.
const mostNotes = 5

// WaitTexts says why retried tickets do not go out now.
func (l *Language) WaitTexts(waits []acts.Wait) (all []string) {
	for _, w := range waits {
		all = append(all, l.WaitText(w))
	}
	return all
}

func (l *Language) WaitText(w acts.Wait) string {
	word := "waits.away"
	if w.Target == "" {
		word = "waits.relays"
	} else if w.State == outbox.TargetPaused {
		word = "waits.paused"
	}
	return Capitalized(l.Say(word, "Target", l.Party(w.Target)))
}

// LeftAlone says for each refused ticket why.
func (l *Language) LeftAlone(refused []acts.One) (all []string) {
	for _, t := range refused {
		all = append(all, Visible(cmp.Or(t.OrderID, fmt.Sprint("#", t.ID)))+": "+l.SayOr("refused."+string(t.Objection), t.Why, "ID", fmt.Sprint(t.ID)))
	}
	return all
}

// LeftOutRuns tells of the overtaken runs that a refresh or a retry by filter does not take.
func (l *Language) LeftOutRuns(n int, list string) string {
	return l.Say("overtaken.left_out", "N", n, "Runs", list)
}

// Releases tells of the tickets that go out because an act ends those before them.
type Releases struct {
	Text    string
	Tickets []acts.Released // the first few
	More    int
}

// Releases returns nil if there are no tickets. word is the id of the sentence.
func (l *Language) Releases(word string, all []acts.Released) *Releases {
	if len(all) == 0 {
		return nil
	}
	shown := all[:min(len(all), mostNotes)]
	return &Releases{Text: l.Say(word, "N", len(all)), Tickets: shown, More: len(all) - len(shown)}
}

// AddLeftAlone adds the items that an act did not change.
func (f *Flash) AddLeftAlone(l *Language, reasons []string) {
	if len(reasons) > 0 {
		f.Warn = true
		f.Notes = append(append(f.Notes, l.Say("result.refused", "N", len(reasons))), reasons[:min(len(reasons), mostNotes)]...)
	}
}

// TellUndone says for how many of its items an act was undone.
func (v *Visit) TellUndone(path string, n, of int) error {
	f := &Flash{Text: v.Lang.Say("undo.done", "N", n), Warn: n < of}
	if n == 0 {
		f.Text = v.Lang.Say("result.nothing")
	}
	if n < of {
		f.Notes = []string{v.Lang.Say("undo.too_late", "N", of-n)}
	}
	return v.Tell(path, f)
}

func NewFormID() string { return rand.Text()[:10] }

// ToConfirmation redirects a list's form to the same address by GET, so that Back and reload work on a confirmation.
func ToConfirmation(v *Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if f.Has("all") {
		f.Del("id")
		f.Del("order")
	}
	return v.Back(v.Path() + "?" + f.Encode())
}
