package book

import (
	"cmp"
	"slices"
	"strconv"
)

// What a person has said of a refund holds in both readings.

// lastWord returns the newest remark of some kinds about an entry, or an empty one.
func (w *work) lastWord(e *entry, kinds ...Says) (last Remark) {
	if len(w.about) == 0 {
		return last
	}
	for _, m := range e.Movements {
		for _, r := range w.about[m.Seq] {
			if r.Seq > last.Seq && slices.Contains(kinds, r.Says) {
				last = r
			}
		}
	}
	return last
}

// strike holds the rule that a refund of which a person said that it did not happen counts as nothing. If its gateway
// later reports those 300 as done, they count again: the gateway has the money, and the person had only looked.
func (w *work) strike(e *entry) {
	struck := w.lastWord(e, Struck).Seq
	doneSince := func(m Movement) bool { return m.Seq > struck && m.State == Done && m.Teller != Shop }
	e.Struck = struck > 0 && !slices.ContainsFunc(e.Movements, doneSince)
}

// joinAsSaid holds the rule that two reports are one refund if a person says so, whatever their amounts. A record of 290
// that is joined with our refund of 300 adds nothing to it.
func (w *work) joinAsSaid() {
	for _, e := range w.entries {
		said := w.lastWord(e, Parted, Joined)
		if said.Says != Joined || e.host != nil || e.Struck {
			continue
		}
		host := w.byMovement[said.With].last()
		if host != nil && host != e {
			join(e, host)
		}
	}
}

// isParted reports whether a person has said that a report is a refund of its own.
func (w *work) isParted(e *entry) bool { return w.lastWord(e, Parted, Joined).Says == Parted }

// readPays holds the rule that a refund made elsewhere pays a return only when a person says so. An outside refund of 300
// beside a waiting return of 300 may as well be goodwill, and then the customer is owed both.
func (w *work) readPays(e *entry) {
	if e.Origin == Ours {
		return
	}
	var said []Remark
	for _, m := range e.Movements {
		said = append(said, w.about[m.Seq]...)
	}
	slices.SortFunc(said, func(a, b Remark) int { return cmp.Compare(a.Seq, b.Seq) })
	for _, r := range said {
		switch r.Says {
		case Pays:
			e.pays(r.Return)
		case NotPays:
			e.Pays = slices.DeleteFunc(e.Pays, func(key string) bool { return key == r.Return })
		}
	}
}

// No is the remark by which a person answers a ticket's question with No. It names the reports that the question has shown.
func (q Question) No() Remark {
	no := Remark{Says: NotInstead, Return: q.Return, Word: string(q.Topic), Refund: q.Refund}
	for _, news := range q.News {
		if news.Refund != q.Refund {
			no.Names = append(no.Names, strconv.FormatInt(news.Refund, 10))
		}
	}
	return no
}

// saidNo returns the sequence number of a person's first word that a ticket is to go out in spite of a report, or 0.
//
// A No answers only what was shown. If a record of 300 arrives while the person reads about another one, it is asked about
// in its turn. A confirmation without a question is about all that was known before it.
func (w *work) saidNo(key string, e *entry) int64 {
	for _, r := range w.Remarks {
		if r.Says != NotInstead || r.Return != key {
			continue
		}
		coversAll := r.Word == "" && r.Seq > e.known
		if coversAll || slices.ContainsFunc(e.Movements, r.isAbout) {
			return r.Seq
		}
	}
	return 0
}

// isAbout reports whether a No names a movement.
func (r Remark) isAbout(m Movement) bool {
	if r.Refund == m.Seq {
		return true
	}
	return len(r.Names) > 0 && slices.Contains(r.Names, strconv.FormatInt(m.Seq, 10))
}

// explained reports whether a person has said that a report was not paid in place of a return, or of one that it completes.
// To take a Yes back says so too.
func (w *work) explained(p *Promised, e *entry) bool {
	takenBack := w.lastWord(e, NotPays)
	for ; p != nil; p = w.byKey[p.Completes] {
		if takenBack.Seq != 0 && takenBack.Return == p.Key {
			return true
		}
		if w.saidNo(p.Key, e) != 0 {
			return true
		}
	}
	return false
}

// confirmed is the sequence number up to which a person wants a ticket to go out in spite of a topic. A No to one
// question answers no other.
func (w *work) confirmed(key string, t Topic) (seq int64) {
	for _, r := range w.Remarks {
		onTopic := r.Word == "" || Topic(r.Word) == t
		if r.Says == NotInstead && r.Return == key && onTopic {
			seq = r.Seq
		}
	}
	return seq
}

// seen reports whether a person has seen to the question with an id.
func (w *work) seen(id string) bool {
	return slices.ContainsFunc(w.Remarks, func(r Remark) bool { return r.Says == Seen && r.Word == id })
}
