package tickets

import (
	"slices"
	"strconv"
	"strings"

	"github.com/bojanz/currency"

	"comanda/handlers/acts"
	"comanda/handlers/acts/ticketact"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// confirmView is the page that previews an act and asks to confirm it.
type confirmView struct {
	Title string
	Error string // of the form as it was sent

	Consequences consequences
	Form         *confirmForm // nil if no ticket allows the act
	Lines        []orders.OrderLine
	HasSeveral   bool

	Back        string
	NextHref    string // the confirmation of further matches
	LeftAlone   []string
	ResolveHref string // for the tickets that are left alone until their outcome is stated
	LeftOut     string // about the overtaken runs that a retry does not take
	IncludeHref string // the confirmation with those
}

// consequences tell what the act will do.
type consequences struct {
	Things    string // "2 refunds"
	Sums      []currency.Amount
	PaysAgain bool
	Does      string
	Calls     []callGroup // of a retry; they end the sentence that Does begins
	Notes     []string    // further sentences of that paragraph
	LostMoney string      // what a restore has lost of the refunds' orders

	MayHaveHappened bool
	Releases        *page.Releases
	Compensation    string
	IsTakenBack     bool
	GivesUpRefund   bool
	Questions       []string // that a retry would answer with no
	Waits           []string
}

// callGroup is the calls of one effect that go out in one way.
type callGroup struct {
	Count       int64
	Effect      string
	Target      acts.Target
	GoesToRun   bool // so it has no target
	Way         string
	Punctuation string
}

type confirmForm struct {
	Act       string
	Back      string
	Next      string
	ResendID  string
	Tickets   []acts.One
	Outcome   *outcomeFields  // nil unless the act asks whether it happened
	SendAgain *sendAgainField // nil unless a ticket needs that confirmation
	Reason    string
	Submit    string

	ByFilter, IgnoreLaterRuns bool
}

type outcomeFields struct {
	Question   string
	Answers    []choice
	Ways       []choice // in which refunds can have been paid
	OffersTill bool
	Reference  string
}

type sendAgainField struct {
	Warning   string
	IsChecked bool
}

// newConfirmView takes the id of the form's error message, or "".
func newConfirmView(v *page.Visit, a *askedAct, p *actPreview, errorID string) confirmView {
	l := v.Lang
	view := confirmView{
		Title:       l.Say("confirm.title." + a.Kind.Name),
		Lines:       p.Lines,
		HasSeveral:  len(p.Lines) > 1,
		Back:        a.Back,
		NextHref:    a.Next,
		LeftAlone:   l.LeftAlone(p.Report.Refused),
		ResolveHref: resolveHref(p.Report.Refused, a.Back),
	}
	if errorID != "" {
		view.Error = l.Say(errorID)
	}
	if len(p.Report.LeftOut) > 0 {
		view.LeftOut = l.LeftOutRuns(p.Report.LeftOutRuns())
		view.IncludeHref = a.IncludeHref
	}
	if len(p.Report.Tickets) > 0 {
		view.Consequences = newConsequences(l, a.Kind, p)
		view.Form = newConfirmForm(v, a, p)
	}
	return view
}

func resolveHref(refused []acts.One, back string) string {
	var ids []string
	for _, t := range refused {
		if t.Objection.AsksToResolve() && len(ids) < page.PageRows {
			ids = append(ids, strconv.FormatInt(t.ID, 10))
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return withQuery("/rail/confirm", "do", outbox.ActResolve, "id", strings.Join(ids, ","), "back", back)
}

func newConsequences(l *page.Language, kind ticketact.Action, p *actPreview) consequences {
	r := p.Report
	c := consequences{
		Things:          thingsText(l, r.Tickets),
		Sums:            r.Sums,
		MayHaveHappened: r.InDoubtDiscarded() > 0,
		Releases:        l.Releases("confirm.releases", r.Releases),
		Compensation:    l.Compensation(r.Compensation),
		IsTakenBack:     p.TakenBack > 0,
		GivesUpRefund:   p.HasTakenBackRefund && kind.Ends == ticketact.Always,
		Questions:       p.Questions,
		Waits:           l.WaitTexts(r.Waits),
	}
	if len(r.LostMoney) > 0 {
		c.LostMoney = page.AsSentence(r.LostMoneyIn(l.Locale()))
	}
	if kind.AsksIfHappened() && c.Compensation != "" {
		c.Compensation = l.Say("confirm.if_not_done") + " " + c.Compensation
	}
	if kind.Ends == ticketact.IfHappened {
		c.Releases = l.Releases("confirm.releases_if_done", r.Releases)
	}
	if kind.Name == outbox.ActRetry {
		c.describeRetry(l, p)
	} else {
		c.Does = l.Say("confirm.does." + kind.Name)
	}
	return c
}

// describeRetry lists the calls that a retry makes, and tells of the tickets that it may not send.
func (c *consequences) describeRetry(l *page.Language, p *actPreview) {
	r := p.Report
	surelySendsAll := r.Calls() > 0 && !r.Stored && r.LookedUp == 0
	c.PaysAgain = surelySendsAll && len(r.Sums) > 0
	if r.Calls() > 0 {
		c.Does = l.Say("confirm.sends", "N", r.Calls())
	}
	for i, k := range r.Kinds {
		group := callGroup{
			Count:       int64(k.N),
			Effect:      l.SayOr("ledger."+k.Effect, k.Effect),
			Target:      p.Targets[outbox.TargetOf(k.Effect)],
			GoesToRun:   outbox.GoesToRun(k.Effect),
			Way:         l.Say("confirm." + string(k.Way)),
			Punctuation: ", ",
		}
		if i == len(r.Kinds)-1 {
			group.Punctuation = "."
		}
		c.Calls = append(c.Calls, group)
	}
	if len(c.Calls) > 0 && !slices.ContainsFunc(c.Calls, func(g callGroup) bool { return !g.GoesToRun }) {
		c.Does = l.Say("confirm.hands_over")
	}
	if r.Stored {
		c.Notes = append(c.Notes, l.Say("confirm.stored"))
	}
	if r.OvertakenRuns() != "" {
		c.Notes = append(c.Notes, l.Say("confirm.overtaken_runs", "Runs", r.OvertakenRuns()))
	}
	if r.LookedUp > 0 {
		c.Notes = append(c.Notes, l.Say("confirm.looked_up", "N", r.LookedUp))
	}
}

func newConfirmForm(v *page.Visit, a *askedAct, p *actPreview) *confirmForm {
	l := v.Lang
	r := p.Report
	form := &confirmForm{
		Act:      a.Kind.Name,
		Back:     a.Back,
		Next:     a.Next,
		ResendID: a.ResendID,
		Tickets:  r.Tickets,
		Reason:   a.Reason,
		Submit:   l.Say("confirm.do."+a.Kind.Name, "Things", thingsText(l, r.Tickets)),

		ByFilter:        a.ByFilter,
		IgnoreLaterRuns: a.IgnoreLaterRuns,
	}
	if a.Kind.AsksIfHappened() {
		form.Outcome = newOutcomeFields(v, a, p)
	}
	if a.Kind.Asks == ticketact.SendAgain && slices.ContainsFunc(r.Tickets, acts.One.NeedsSendAgain) {
		form.SendAgain = &sendAgainField{Warning: l.Say("confirm.mended"), IsChecked: a.SendAgain}
		if r.InDoubt {
			form.SendAgain.Warning = l.Say("confirm.unsure")
		}
	}
	if slices.ContainsFunc(r.Tickets, func(t acts.One) bool { return t.HappensTwice }) {
		form.SendAgain = &sendAgainField{Warning: l.Say("confirm.twice"), IsChecked: a.SendAgain}
	}
	return form
}

func newOutcomeFields(v *page.Visit, a *askedAct, p *actPreview) *outcomeFields {
	l := v.Lang
	byHand := a.Kind.Asks == ticketact.DoneByHand
	allRefunds := !slices.ContainsFunc(p.Report.Tickets, func(t acts.One) bool { return !outbox.IsRefund(t.Effect) })
	wording := "resolve"
	switch {
	case byHand && allRefunds:
		wording = "refund"
	case byHand:
		wording = "settle"
	}
	fields := &outcomeFields{Question: l.Say("confirm.ask." + wording), Reference: a.Reference}

	yes := choice{Value: "yes", Label: l.Say("confirm.yes." + wording), IsChosen: a.Happened == "yes"}
	no := choice{Value: "no", Label: l.Say("confirm.no." + wording), IsChosen: a.Happened == "no"}
	if !byHand && !p.CanBeResent {
		no.Label = l.Say("confirm.no.unwanted")
	}
	fields.Answers = []choice{yes, no}
	if !byHand && p.CanBeResent {
		retry := choice{Value: "retry", Label: l.Say("confirm.retry.resolve"), IsChosen: a.Happened == "retry"}
		hasRefund := slices.ContainsFunc(p.Report.Tickets, func(t acts.One) bool { return outbox.IsRefund(t.Effect) })
		if hasRefund && p.Epoch.Number > 0 { // the retry lifts the hold of a restore, which the gateway's list alone does not justify
			retry.Label = l.Say("confirm.retry.restored")
		}
		fields.Answers = []choice{yes, retry, no}
	}
	if byHand && p.TakenBack == len(p.Lines) { // a line of an order that is taken back can't count as delivered
		no.IsChosen = true
		fields.Answers = []choice{no}
	}

	if byHand && allRefunds {
		for _, way := range []string{"cash", "transfer", "gateway"} {
			fields.Ways = append(fields.Ways, choice{Value: way, Label: l.Say("money.by." + way), IsChosen: way == a.Way})
		}
		fields.OffersTill = v.Uses.Sells
	}
	return fields
}
