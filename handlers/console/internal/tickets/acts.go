package tickets

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/store"
)

// SendAgain is the value of the checkbox that allows sending a ticket with an unknown outcome.
const SendAgain = "send again"

var Doable = []string{store.ActRetry, store.ActDiscard, store.ActResolve, store.ActFail, store.ActSettle, store.ActResend}

// actSheet is an act over tickets, before it is done or after.
type actSheet struct {
	Do        string
	Report    acts.Report
	IDs       []int64
	Seen      map[int64]string // each ticket's version when it was shown
	Targets   map[string]acts.Target
	Reason    string
	Reference string
	Way       string // of a refund that was paid by hand
	Happened  string // "yes", "no" or "" for not said
	SendAgain bool
	ResendID  string // the same for each submission of one form, so that it sends once
	Unsure    bool   // some tickets are in review or in doubt, so a retry needs sendAgain
	Wrong     string // the form's error, or ""
	Back      string // where the visitor came from
	Next      string // the confirmation of further matches, or ""

	Things    string             // "2 refunds"
	Lines     []orders.OrderLine // of Report.Tickets
	TakenBack int                // how many of them are lines of an order that is taken back
	GivesUp   bool               // some are part refunds of such an order, whose money can't be given back anew
	Waits     []string
	Releases  *page.Releases
	Asked     []string // the questions that a retry would answer with no
	LeftAlone []string
	Doubtful  []int64 // refused tickets that have to be resolved
}

// Question names the yes-or-no question of the act, or is "".
func (s *actSheet) Question() string {
	switch {
	case s.Do == store.ActSettle && !slices.ContainsFunc(s.Report.Tickets, func(t acts.One) bool { return !store.IsRefund(t.Effect) }):
		return "refund"
	case s.Do == store.ActSettle, s.Do == store.ActResolve:
		return s.Do
	}
	return ""
}

// AsksWay reports whether the form asks how refunds were paid.
func (s *actSheet) AsksWay() bool { return s.Question() == "refund" }

// OnlyNo reports whether none of the tickets can have been done by hand.
func (s *actSheet) OnlyNo() bool { return s.Do == store.ActSettle && s.TakenBack == len(s.Lines) }

// TargetOf returns the target of a ledger's effect type.
func (s *actSheet) TargetOf(effect string) acts.Target { return s.Targets[store.TargetOf(effect)] }

// confirm is GET /rail/confirm: a preview of the act on the chosen tickets.
func (c *Pages) confirm(v *page.Visit) error {
	f := v.QueryParams()
	s, err := readAct(f)
	switch {
	case err != nil:
	case f.Has("all") || f.Has("cause"):
		err = s.takeMatching(v, f)
	default:
		s.IDs, err = readIDs(f)
	}
	if err != nil {
		return err
	}
	if s.Do == store.ActResend {
		s.ResendID = page.NewFormID()
	}
	return askToConfirm(v, http.StatusOK, s)
}

// askToConfirm shows the act's form with a preview, made as if the form were filled in. The form carries each ticket's
// version. A ticket that has changed since is left alone, so one confirmation never causes two sends.
func askToConfirm(v *page.Visit, status int, s *actSheet) error {
	if len(s.IDs) > 0 {
		if err := s.preview(v); err != nil {
			return err
		}
	}
	return v.Show(status, "confirm", page.Sheet{Title: v.Lang.Say("confirm.title." + s.Do), Body: s})
}

func (s *actSheet) preview(v *page.Visit) error {
	ctx, db := v.Request().Context(), v.Site.DB
	trial := s.act(v)
	trial.Reason, trial.Reference, trial.Way, trial.Seen, trial.SendAgain, trial.Happened = "-", "", "", nil, true, s.Do != store.ActSettle
	var err error
	if s.Report, err = trial.Preview(ctx, db); err != nil {
		return page.ActRefusal(err)
	}
	if s.Do == store.ActRetry && len(s.Report.Tickets) == 0 { // nothing can be sent again, but a pending one can be looked up
		trial.SendAgain = false
		lookUps, err := trial.Preview(ctx, db)
		if err != nil {
			return page.ActRefusal(err)
		}
		if lookUps.LookedUp > 0 {
			s.Report = lookUps
		}
	}
	if s.Do == store.ActRetry {
		s.Unsure = slices.ContainsFunc(s.Report.Tickets, acts.One.NeedsSendAgain)
	}
	s.Things, s.Waits, s.LeftAlone = thingsText(v.Lang, s.Report.Tickets), v.Lang.WaitTexts(s.Report.Waits), v.Lang.LeftAlone(s.Report.Refused)
	if s.Do == store.ActResolve { // only one of its two answers releases them
		s.Releases = v.Lang.Releases("confirm.releases_if_done", s.Report.Releases)
	} else {
		s.Releases = v.Lang.Releases("confirm.releases", s.Report.Releases)
	}
	for _, t := range s.Report.Refused {
		if t.Objection.AsksToResolve() && len(s.Doubtful) < page.PageRows {
			s.Doubtful = append(s.Doubtful, t.ID)
		}
	}
	return v.View(func(tx *store.Tx) error {
		return tx.Together(func() error { return s.readLines(v, tx) }, func() error { return s.readTargets(v, tx) })
	})
}

// readLines reads each ticket's customer and amount. Among several, a line leads to the same act for itself alone.
func (s *actSheet) readLines(v *page.Visit, tx *store.Tx) error {
	lines, err := store.Map(tx, s.Report.Tickets, func(t acts.One) (orders.OrderLine, error) {
		line, err := orders.LineOfTicket(v, tx, t.ID, t.OrderID, t.Effect, t.Payload)
		if len(s.Report.Tickets) > 1 {
			line.Link = "/rail/confirm?" + string(page.QueryWith("do", s.Do, "id", t.ID, "back", s.Back))
		}
		if err != nil || (t.Effect != store.TicketInventorySync && t.Effect != store.TicketPartRefund) {
			return line, err
		}
		back, err := tx.Compensating(t.OrderID)
		if back && t.Effect == store.TicketPartRefund {
			s.GivesUp = s.Do == store.ActDiscard || s.Do == store.ActSettle
		} else if back {
			s.TakenBack++
		}
		return line, err
	})
	s.Lines = lines
	return cmp.Or(err, s.readAsked(v, tx))
}

// readAsked adds the first questions that park the tickets which are to be retried.
func (s *actSheet) readAsked(v *page.Visit, tx *store.Tx) error {
	parked := slices.DeleteFunc(slices.Clone(s.Report.Tickets), func(t acts.One) bool {
		return s.Do != store.ActRetry || t.State != "review" || !store.IsRefund(t.Effect)
	})
	each, err := store.Map(tx, parked, func(t acts.One) (asked []string, err error) {
		m, err := tx.Statement(t.OrderID)
		if errors.Is(err, store.ErrNotFound) { // a ticket needs no order
			return nil, nil
		}
		for _, q := range orders.Parking(m, t.ID, t.Effect).Questions {
			one := orders.WordQuestion(v.Lang, m, q)
			for _, n := range one.News {
				one.Text += " " + n.Text
			}
			asked = append(asked, page.Visible(t.OrderID)+": "+one.Text)
		}
		return asked, err
	})
	for i := 0; i < len(each) && len(s.Asked) < page.ShownItems; i++ {
		s.Asked = append(s.Asked, each[i]...)
	}
	return err
}

// readTargets reads the targets that retried tickets would go to.
func (s *actSheet) readTargets(v *page.Visit, tx *store.Tx) error {
	if s.Do != store.ActRetry {
		return nil
	}
	targets, err := acts.Targets(tx, v.Site.TargetNames)
	s.Targets = make(map[string]acts.Target, len(targets))
	for _, t := range targets {
		s.Targets[t.Name] = t
	}
	return err
}

// act is POST /rail/act: it carries out the confirmed act and leads back.
func (c *Pages) act(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s, err := readAct(f)
	if err != nil {
		return err
	}
	if s.IDs, err = readIDs(f); err != nil {
		return err
	}
	s.Seen, s.Next, s.Happened, s.SendAgain = readSeen(f, s.IDs), page.NextOf(f), f.Get("happened"), f.Get("confirm") == SendAgain
	s.Reason, s.Reference, s.ResendID = f.Get("reason"), f.Get("reference"), f.Get("resend")
	if s.Happened == "yes" {
		s.Way = f.Get("way")
	}
	if strings.TrimSpace(s.Reason) == "" {
		s.Wrong = "confirm.needs_reason"
	} else if s.Question() != "" && s.Happened != "yes" && s.Happened != "no" {
		s.Wrong = "confirm.needs_happened"
	}
	if s.Wrong != "" {
		return askToConfirm(v, http.StatusUnprocessableEntity, s)
	}
	switch s.Report, err = s.act(v).Carry(v.Request().Context(), c.DB); {
	case errors.Is(err, store.ErrBusy):
		s.Wrong = page.TroubleOf(err)
		return askToConfirm(v, http.StatusServiceUnavailable, s)
	case err != nil:
		return page.ActRefusal(err)
	}
	if len(s.Report.Tickets) == 1 && s.Do == store.ActResend {
		s.Back = "/tickets/" + strconv.FormatInt(s.Report.Tickets[0].ResentAs, 10)
	}
	return v.Tell(s.Back, s.result(v))
}

func (s *actSheet) act(v *page.Visit) acts.Act {
	return acts.Act{IDs: s.IDs, Seen: s.Seen, LedgerTypes: v.Site.LedgerTypes, TicketAct: store.TicketAct{
		Do: s.Do, Reason: s.Reason, Way: book.Way(s.Way), Reference: s.Reference, SendAgain: s.SendAgain, Happened: s.Happened == "yes", Who: v.Who(),
		ResendID: s.ResendID,
	}}
}

// readAct reads which act is meant. A person's answers are read by act alone, so that no link can fill them in.
func readAct(f url.Values) (*actSheet, error) {
	s := &actSheet{Do: f.Get("do"), Back: page.OwnPath(f.Get("back"))}
	if s.Back == "/" {
		s.Back = "/rail"
	}
	if !slices.Contains(Doable, s.Do) {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return s, nil
}

// readSeen reads each ticket's id and version, as "5 dead.3.120". A ticket without a version is left alone.
func readSeen(f url.Values, ids []int64) map[int64]string {
	seen := make(map[int64]string, len(ids))
	for _, id := range ids {
		seen[id] = "not shown"
	}
	for _, given := range f["seen"] {
		id, version, _ := strings.Cut(given, " ")
		if n, err := strconv.ParseInt(id, 10, 64); err == nil && version != "" {
			seen[n] = version
		}
	}
	return seen
}

func readIDs(f url.Values) (ids []int64, err error) {
	for _, given := range strings.Split(strings.Join(f["id"], ","), ",") {
		if given == "" {
			continue
		}
		id, err := strconv.ParseInt(given, 10, 64)
		if err != nil {
			return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
		}
		ids = append(ids, id)
	}
	switch {
	case len(ids) == 0:
		return nil, page.Refusal{Status: http.StatusUnprocessableEntity, Word: "error.none_chosen"}
	case len(ids) > acts.MostAtOnce:
		return nil, page.Refusal{Status: http.StatusUnprocessableEntity, Word: "error.too_many"}
	}
	return ids, nil
}
