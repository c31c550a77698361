package orders

import (
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/store/views"
)

// statementView is an order's money: its figures, and what has gone back.
type statementView struct {
	Figures  []figureRow
	Earlier  *page.Offer // leads to the entries that are not shown, or nil
	Entries  []entryRow
	Copies   []news
	NoteHref string // see noteHref
}

type figureRow struct {
	Name    string // for the style sheet
	Label   string
	Amount  string
	IsShare bool // of the figure above
}

// entryRow is a line of a statement in the shop's words.
type entryRow struct {
	Amount    string
	Label     string
	Tone      string
	At        int64
	Reference string
	Notes     []string
	Undo      *undoPartForm // nil unless it can be undone
	Offers    []page.Offer

	HasButtons bool
}

type undoPartForm struct{ OrderID, PartID string }

// tones are the classes of the entries' chips.
var tones = map[string]string{"done": "done", "off_debt": "done", "pending": "processing", "stuck": "review", "owed": "review", "failed": "dead",
	"simulated": "level-warning", "dispute_pending": "level-warning", "dispute_done": "dead", "dispute_failed": "discarded",
	"struck": "discarded", "replaced": "discarded", "undone": "discarded", "given_up": "discarded"}

// newStatementView returns nil if there is no figure to show.
func newStatementView(v *page.Visit, m *orderMoney, story views.Story) *statementView {
	if m.IsPlain {
		return nil
	}
	figures := acts.Figures(m.Statement)
	if len(figures) == 0 {
		return nil
	}
	l := v.Lang
	view := &statementView{
		Copies:   copiesOf(v, m.Statement, m.Copies(), page.OrderPath(m.OrderID)),
		NoteHref: noteHref(v, m.Statement),
	}
	for _, f := range figures {
		amount := l.Amount(f.Amount.String(), m.Currency)
		view.Figures = append(view.Figures, figureRow{Name: f.Name, Label: l.Say("figure." + f.Name), Amount: amount, IsShare: f.OfLast})
	}
	if m.Earlier > 0 {
		view.Earlier = &page.Offer{Label: l.Say("money.earlier", "N", m.Earlier), Path: pathWith("/orders", "id", m.OrderID, "all", "1")}
	}
	for _, e := range m.Entries {
		row := newEntryRow(l, e.Entry, story, m.Connected)
		if e.Undoable != "" {
			row.Undo = &undoPartForm{OrderID: m.OrderID, PartID: e.Undoable}
		}
		if v.MayOperate() {
			row.Offers = offersFor(l, m.Statement, e.Entry, m.Connected)
		}
		row.HasButtons = row.Undo != nil || len(row.Offers) > 0
		view.Entries = append(view.Entries, row)
	}
	return view
}

// noteHref leads to noting a refund that was made elsewhere. It is "" if the visitor can't note one.
func noteHref(v *page.Visit, s book.Statement) string {
	if !v.MayOperate() || s.Paid.IsZero() || s.AtTill {
		return ""
	}
	return MoneyPath(s.OrderID, book.ActNote)
}

func newEntryRow(l *page.Language, e acts.Entry, story views.Story, to acts.Connected) entryRow {
	one := entryRow{Amount: l.Amount(e.Amount.String(), story.Money.Currency), At: e.At, Label: l.Say("entry." + e.State), Tone: tones[e.State]}
	if e.State == "done" && story.AtTill() != nil {
		one.Label = l.Say("entry.returned")
	}
	if r := e.Refund; r != nil {
		one.Reference, one.Notes = r.Reference, refundNotes(l, *r, *story.Money)
	} else if e.State == "waiting" && to.SimulatesRefunds() {
		one.Notes = []string{l.Say("money.will_simulate")}
	}
	if e.State == "simulated" && !to.Gateway {
		one.Notes = append(one.Notes, l.Say("money.no_gateway"))
	}
	if e.First {
		one.Notes = append(one.Notes, page.ArticleNamesOf(story.Order).Note(e.Return.Lines)...)
		if stock := acts.StockOf(story, e.Return.Return, to); stock != "" {
			one.Notes = append(one.Notes, l.Say("stock."+string(stock)))
		}
	}
	return one
}

func refundNotes(l *page.Language, r book.Refund, s book.Statement) (notes []string) {
	switch {
	case r.Kind == book.Chargeback, r.Way == book.Simulated, r.Origin == book.ShopsWord: // its label says it
	case r.Way == book.ByGateway && r.Origin == book.Elsewhere:
		notes = append(notes, l.Say("money.at_dashboard"))
	case r.Way == "":
		notes = append(notes, l.Say("money.way_unsaid"))
	default:
		notes = append(notes, l.Say("way."+string(r.Way)))
	}
	if r.OrderID != "" && r.OrderID != s.OrderID {
		notes = append(notes, l.Say("money.other_order", "ID", page.Visible(r.OrderID)))
	}
	if r.Flaw == book.Zero {
		notes = append(notes, l.Say("money.only_articles"))
	} else if r.Flaw != "" {
		notes = append(notes, l.Say("money.flawed"))
	}
	if slices.ContainsFunc(r.Movements, book.Movement.IsOurRecord) {
		notes = append(notes, l.Say("money.recorded"))
	}
	if inPlace(r) {
		notes = append(notes, l.Say("money.in_place"))
	}
	if slices.ContainsFunc(r.Joined, func(record int64) bool { return !acts.JoinedByHand(s, record) }) {
		notes = append(notes, l.Say("money.joined"))
	} else if len(r.Joined) > 0 {
		notes = append(notes, l.Say("money.joined_by_hand"))
	}
	return notes
}

// inPlace reports whether a refund pays a return because a person said yes to that.
func inPlace(r book.Refund) bool {
	return r.Counts && len(r.Pays) > 0 && !slices.ContainsFunc(r.Movements, func(m book.Movement) bool { return m.Pays != "" || m.Teller == book.Comanda })
}

// offersFor are the buttons of an entry.
func offersFor(l *page.Language, s book.Statement, e acts.Entry, to acts.Connected) (all []page.Offer) {
	add := func(do book.Action, pairs ...any) {
		all = append(all, page.Offer{Label: l.Say("money.offer." + string(do)), Path: MoneyPath(s.OrderID, do, pairs...)})
	}
	for _, do := range e.Acts {
		switch {
		case do == book.ActReal && !to.Gateway, do == book.ActJoin && len(partners(s, e.Refund.ID, 1)) == 0:
		case do == book.ActStrike, do == book.ActJoin:
			add(do, "refund", e.Refund.ID)
		default:
			add(do, "return", e.Return.Key)
		}
	}
	if e.Refund != nil {
		if inPlace(*e.Refund) {
			all = append(all, page.Offer{Label: l.Say("money.offer.unpay"), Path: MoneyPath(s.OrderID, book.ActPart, "refund", e.Refund.ID, "return", e.Refund.Pays[0])})
		}
		for _, record := range e.Refund.Joined {
			if acts.JoinedByHand(s, record) { // a copy has its button in the list of copies
				add(book.ActPart, "refund", record)
			}
		}
	}
	return all
}
