package till

import (
	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/paper"
	"comanda/schema/till"
)

// handover compares what the last closing has left with the float that has counted it. It is empty for nil.
func (w paperWriter) handover(h *till.Handover) (b paper.Block) {
	if h == nil {
		return b
	}
	leaver := w.words.Person(h.LeftBy)
	if h.Counted == nil {
		b.Add(w.words.Say("till.cash.carried", "Name", leaver), w.bare(h.Left))
		return b
	}
	b.Add(w.words.Say("till.cash.left", "Name", leaver), w.bare(h.Left))
	b.Add(w.words.Say("till.cash.float_of", "Name", w.words.Person(h.TakenBy)), w.bare(*h.Counted))
	if h.Difference.Sign() < 0 {
		b.AddStyled(w.say("till.cash.float_short"), w.bare(h.Difference.Neg()), paper.Bold)
	} else {
		b.AddStyled(w.say("till.cash.float_over"), w.bareUnlessZero(h.Difference), paper.Bold)
	}
	return b
}

// whatStays is empty if the closing did not say, or its reader may not know.
func (w paperWriter) whatStays(count till.Count) (b paper.Block) {
	if count.Stays != nil {
		b.Add(w.say("till.cash.stays"), w.withCurrency(*count.Stays))
		b.AddStyled(w.say("till.cash.taken_out"), w.withCurrency(*count.TakenOut), paper.Bold)
	}
	return b
}

// void lists the value that has left a cart. A lowered line has no price that would explain its value.
func (w paperWriter) void(e till.Entry) (b paper.Block) {
	b.Heading = w.say("reports.column." + string(e.Exceptions()[0].Kind))
	for _, l := range e.Lines {
		b.Pairs = append(b.Pairs, paper.Pair{Label: w.measure(l) + " × " + page.Visible(l.Name), Value: w.bare(l.Total), IsQuote: true})
	}
	b.AddStyled(w.say("paper.total"), w.withCurrency(e.Total), paper.Bold)
	return b
}

// correction is the figures of a correction's own paper.
func (w paperWriter) correction(c till.Corrected) (b paper.Block) {
	subject := c.Of
	if c.Subject == till.OfDebt {
		subject = w.say("customer.entry.charge")
	}
	b.Add(w.words.Say("till.correct.was", "Number", subject), w.withCurrency(c.Was))
	b.AddStyled(w.say("till.correct.is"), w.withCurrency(c.Is), paper.Bold)
	if c.Stays != nil {
		atFirst := w.words.Say("corrected.at_first", "Sum", w.bare(c.Stays.Was))
		b.AddStyled(w.say("till.cash.stays")+" ("+atFirst+")", w.withCurrency(c.Stays.Is), paper.Bold)
	}
	return b
}

// corrections name the booked figures of an entry whose paper has the corrected ones.
func (w paperWriter) corrections(booked till.Entry) paper.Block {
	b := paper.Block{Heading: w.say("till.correct.chip")}
	for _, sentence := range w.words.CorrectionSentences(booked) {
		b.Lines = append(b.Lines, paper.Line{Text: sentence})
	}
	return b
}
