//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"strings"
)

// shownArticle is a row of the program's articles.
type shownArticle struct{ SKU, Name, Stock string }

// among finds a ware's article as a person does, by its name.
func (w *ware) among(articles []shownArticle) shownArticle {
	return firstOf(articles, func(a shownArticle) bool { return a.Name == w.name || (w.typed && a.SKU == w.code) })
}

type unmatchedLine struct{ ID, SKU string }

// orderPage is a statement with its articles.
type orderPage struct {
	statement
	Articles []statedArticle `json:"line_items"`

	Beyond             pesos
	Cancelled, Trashed bool
}

type statedArticle struct {
	SKU      string
	Quantity grams
}

// article is a ware's row. One that was edited away and added again under a new SKU has two, of which the last counts.
func (page orderPage) article(w *ware) (found statedArticle) {
	for _, a := range page.Articles {
		if slices.Contains(w.names, a.SKU) && (found.SKU == "" || a.Quantity > 0) {
			found = statedArticle{a.SKU, found.Quantity + a.Quantity}
		}
	}
	return found
}

func (w *walk) pageOf(p *purchase) (page orderPage, decided bool) {
	var story struct{ Decision string }
	w.box.get(p.path(""), &story)
	if story.Decision == "refund" {
		w.faultOf(p, wrongSum, "it is refused, which the settings do not ask for")
	}
	decided = story.Decision != "" && w.box.get(p.path("/statement"), &page)
	return page, decided
}

// shelfFault ends the run, since the judge's account and the program have parted.
func (w *walk) shelfFault(r rule, format string, args ...any) {
	w.giveUpRun(r, "the shelf: %s\n%s", fmt.Sprintf(format, args...), strings.Join(w.shelf.story, "\n"))
}

// faultOf may be called while the world answers.
func (w *walk) faultOf(p *purchase, r rule, format string, args ...any) {
	w.breaks(r, "%s: %s\n%s", p.id, fmt.Sprintf(format, args...), strings.Join(p.story, "\n"))
}

func (o *webOrder) paidOutForProgram() int {
	return o.sumOf(func(r *webRefund) bool { return r.byProgram && r.paidOut })
}

func (o *webOrder) recordedForProgram() int {
	return o.sumOf(func(r *webRefund) bool { return r.byProgram && !r.paidOut })
}

// judgeRefundsAtShop is called as the shop takes a refund or a record from the program.
func (w *walk) judgeRefundsAtShop(o *webOrder) {
	p, r := w.shelf.purchases[o.id-1], o.refunds[len(o.refunds)-1]
	w.tellOf(p, "  the shop takes a refund of %d with %d lines, paid out: %v", r.amount, len(r.lines), r.paidOut)
	if o.paidOutForProgram() > p.promised {
		w.faultOf(p, paidTwice, "%d are paid out, and %d were promised", o.paidOutForProgram(), p.promised)
	}
	if o.paidByPlugIn(r) > 0 {
		w.faultOf(p, paidTwice, "a record makes %s pay %d to the card", o.method, o.paidByPlugIn(r))
	}
	if o.recordedForProgram() > p.cash {
		w.faultOf(p, doubled, "the shop has records of %d, and %d went back in cash", o.recordedForProgram(), p.cash)
	}
}

func (w *walk) noteParcel(taken parcel) {
	p := w.purchaseOf(taken.OrderID)
	if p == nil {
		w.breaks(doubled, "the courier gets %s, whose goods have left at the till", taken.OrderID)
		return
	}
	w.tellOf(p, "  the courier takes %+v", taken)
	if taken.Version != p.parcel.Version+1 {
		w.faultOf(p, viewDiffers, "the courier gets version %d after version %d", taken.Version, p.parcel.Version)
	}
	p.parcel = taken
}

// takeStock holds the shelf against both stocks, for a program at rest. It reports false, and judges nothing, while the
// program lacks news or waits for a person to say whether goods or money are to move.
func (w *walk) takeStock() bool {
	s := w.shelf
	inPlay := those(s.purchases, func(p *purchase) bool { return p.unjudged })
	if slices.ContainsFunc(inPlay, func(p *purchase) bool { return !p.heard() }) || len(w.ticketsIn("review", "dead")) > 0 {
		return false
	}
	for _, p := range inPlay {
		_, decided := w.pageOf(p)
		p.neverAccepted = !decided && p.web.status == "refunded"
		if !decided && !p.cancelled && !p.neverAccepted {
			w.tellShelf("the stock is not taken, since %s is not decided", p.id)
			return false
		}
	}
	f, articles := figures{}, items[shownArticle](w.box, "/api/articles?")
	unmatched := items[unmatchedLine](w.box, "/api/unmatched-lines?")
	for _, ware := range s.wares {
		f.same(ware.name+" at the shop", ware.stock, s.rightAtShop(ware))
		f.same(ware.name+" in the program", ware.among(articles).Stock, s.rightInProgram(ware))
		listed := slices.ContainsFunc(unmatched, func(l unmatchedLine) bool { return slices.Contains(ware.names, l.SKU) })
		if s.missed(ware) != 0 && !listed {
			f = append(f, fmt.Sprintf("%d of %s are missed, and no line waits for a match", s.missed(ware), ware.name))
		}
	}
	if len(f) > 0 {
		var stories []string
		for _, p := range inPlay {
			stories = append(stories, p.story...)
		}
		w.shelfFault(wrongStock, "%s\n%s\nand last of all:", strings.Join(f, "; "), strings.Join(stories, "\n"))
	}
	for _, p := range inPlay {
		w.judgePurchase(p)
	}
	w.counts.add("the shelf agrees with both stocks")
	return true
}

// judgePurchase compares an order's page, the shop's books and the courier's last version with what people did.
func (w *walk) judgePurchase(p *purchase) {
	page, decided := w.pageOf(p)
	for _, q := range page.Questions {
		w.readQuestion(p, page, q)
	}
	p.unjudged = len(page.Questions) > 0
	if !decided {
		return
	}
	w.judgeOverpaid(p)
	f := figures{}
	f.same("what the shop has paid out", p.web.paidOutForProgram(), p.promised)
	if p.web.mayPayOnRecord() {
		f.same("the cash in the shop's books", p.web.recordedForProgram(), 0)
		f.same("a person is asked to record cash", p.askedToRecord, p.cash > 0)
	} else {
		f.same("the cash in the shop's books", p.web.recordedForProgram(), p.cash)
	}
	f.compare("given_back", page.GivenBack, p.givenBack())
	f.compare("owed_to_customer", page.Owed, 0)
	f.compare("owed_by_customer", page.Owes, p.debt())
	if p.goesOn() {
		f.same("cancelled at the courier", p.parcel.Cancelled, false)
		f.same("on hold at the courier", p.parcel.OnHold, p.onHold)
		for _, b := range p.items {
			f.same(b.ware.name+" on the page", int(page.article(b.ware).Quantity/piece), b.quantity)
			toSend := 0
			for _, l := range those(p.parcel.Lines, func(l line) bool { return slices.Contains(b.ware.names, l.SKU) }) {
				toSend += l.Quantity
			}
			f.same(b.ware.name+" at the courier", toSend, b.quantity-b.returned)
		}
	} else if p.cancelled || p.calledOff || p.trashed {
		f.same("cancelled at the courier", p.parcel.Cancelled, true)
	}
	if len(f) > 0 {
		w.faultOf(p, viewDiffers, "%s\n%v", strings.Join(f, "; "), w.box.read(p.path("/statement")))
	}
}
