package orders

import (
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/store"
)

// shownEntries is how many lines of a statement are shown at first: the newest.
const shownEntries = 50

// orderMoney is an order's statement on its page.
type orderMoney struct {
	book.Statement
	Asks     []Question
	Figures  []acts.Figure // none for a plain order
	Entries  []entry
	Copies   []news
	Earlier  int    // entries that are not shown
	AllPath  string // the page that shows them
	NotePath string // leads to noting a refund that was made elsewhere; may be ""
}

// entry is a line of a statement in the shop's words.
type entry struct {
	acts.Entry
	Label, Tone string
	Notes       []string
	Reference   string
	Offers      []page.Offer
	Undo        string // the id of a part that can be undone, or ""
}

// tones are the classes of the entries' chips.
var tones = map[string]string{"done": "done", "off_debt": "done", "pending": "processing", "stuck": "review", "owed": "review", "failed": "dead",
	"simulated": "level-warning", "dispute_pending": "level-warning", "dispute_done": "dead", "dispute_failed": "discarded",
	"struck": "discarded", "replaced": "discarded", "undone": "discarded", "given_up": "discarded"}

func readMoney(v *page.Visit, tx *store.Tx, story store.Story, people *orderForPeople) (*orderMoney, error) {
	m := &orderMoney{Statement: *story.Money}
	m.Asks = QuestionsOf(v, m.Statement, page.OrderPath(m.OrderID))
	entries := acts.Entries(m.Statement)
	if v.MayOperate() && !m.Paid.IsZero() && !m.AtTill {
		m.NotePath = MoneyPath(m.OrderID, book.ActNote)
	}
	copies := m.Statement.Copies()
	if people != nil && len(copies) == 0 && m.plain(entries) {
		return m, nil
	}
	m.Figures = acts.Figures(m.Statement)
	if len(entries) > shownEntries && !v.QueryParams().Has("all") {
		m.Earlier, m.AllPath = len(entries)-shownEntries, "/orders?"+string(page.QueryWith("id", m.OrderID, "all", "1"))
	}
	m.Copies = copiesOf(v, m.Statement, copies, page.OrderPath(m.OrderID))
	to, err := acts.ReadConnected(tx)
	if err != nil {
		return nil, err
	}
	m.Entries, err = store.Map(tx, entries[m.Earlier:], func(e acts.Entry) (one entry, err error) {
		one = entryOf(v.Lang, e, story, to)
		if v.MayOperate() {
			one.Offers = offersFor(v.Lang, m.Statement, e, to)
		}
		one.Undo, err = people.undoable(tx, e)
		return one, err
	})
	return m, err
}

// plain reports whether the headline says all: nothing went back, or the gateway has refunded the whole order at once.
func (m *orderMoney) plain(entries []acts.Entry) bool {
	if len(m.Questions) > 0 || (!m.Deposit.IsZero() && !m.AtTill) || !m.Beyond.IsZero() || !m.InDoubt.IsZero() || !m.ToCollect.IsZero() || len(entries) > 1 {
		return false
	}
	return !slices.ContainsFunc(entries, func(e acts.Entry) bool {
		r := e.Refund
		return r == nil || r.Origin != book.Ours || r.Way != book.ByGateway || r.State != book.Done || len(r.Joined) > 0 ||
			e.Return == nil || e.Return.Cause == book.ForPart || !r.Amount.Equal(m.Amount)
	})
}

func entryOf(l *page.Language, e acts.Entry, story store.Story, to acts.Connected) entry {
	one := entry{Entry: e, Label: l.Say("entry." + e.State), Tone: tones[e.State]}
	if e.State == "done" && story.AtTill() != nil {
		one.Label = l.Say("entry.returned")
	}
	if r := e.Refund; r != nil {
		one.Reference, one.Notes = r.Reference, refundNotes(l, *r, *story.Money)
	} else if e.State == "waiting" && !to.Gateway {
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
	add := func(do book.Act, pairs ...any) {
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

// partners lists the newest refunds that a record could be the same money as.
func partners(s book.Statement, record int64, limit int) (all []book.Refund) {
	for _, r := range slices.Backward(s.Refunds) {
		if r.ID != record && r.Counts && r.Kind == book.Refunded && r.Way != book.Simulated {
			if all = append(all, r); len(all) == limit {
				break
			}
		}
	}
	return all
}
