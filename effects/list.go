package effects

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"comanda/store"
)

// ListingDialect is a Dialect that may know how to list a payment's refunds.
type ListingDialect interface {
	Dialect
	// Lists reports whether it does, and whether the rows never have our key.
	Lists() (can, keyless bool)
	// List is the read-only request for one page; next is "" for the first. Without a URL there is nothing to read.
	List(o store.Outgoing, next string) (store.Letter, error)
	// Listed reads a 2xx in JSON. Pages count from 1.
	Listed(o store.Outgoing, page, status int, h http.Header, body []byte) (store.ListPage, error)
}

// mostPages bounds the requests for one list.
const mostPages = 50

// Lists implements relay.Lister.
func (t *Target) Lists() (can, keyless bool) {
	if d, ok := t.conf.Dialect.(ListingDialect); ok {
		return d.Lists()
	}
	return false, false
}

// List implements relay.Lister. It keeps the rows that can be read of an unusable list.
func (t *Target) List(ctx context.Context, o store.Outgoing) (l store.Listing) {
	d, ok := t.conf.Dialect.(ListingDialect)
	if !ok {
		return l
	}
	pages := []string{""}
	for i := 0; i < len(pages) && l.Outage == nil && l.Unusable == ""; i++ {
		if i == mostPages {
			l.Unusable = fmt.Sprintf("it has more than %d pages", mostPages)
			break
		}
		for _, next := range t.readPage(ctx, d, o, i+1, pages[i], &l) {
			if slices.Contains(pages, next) {
				l.Unusable = "listed gave the same next twice"
			} else if len(pages) <= mostPages {
				pages = append(pages, next)
			}
		}
	}
	return l
}

// readPage adds one page to l, and returns the pages that it names.
func (t *Target) readPage(ctx context.Context, d ListingDialect, o store.Outgoing, number int, at string, l *store.Listing) (next []string) {
	q, err := d.List(o, at)
	if err != nil {
		l.Unusable = clean(err.Error(), 300)
	}
	if err != nil || q.URL == "" {
		return nil
	}
	x := t.request(ctx, t.lists, q)
	a := x.answer
	if a == nil {
		if r := x.unanswered(q.URL); r.Evidence == store.Denied { // the send will be refused too, and pauses the target
			l.Status, l.Unusable = r.Status, r.Detail
		} else {
			l.Outage = &store.Reply{Evidence: store.NotSent, Unreachable: true, Detail: "asked " + host(q.URL) + ": " + plain(x.err)}
		}
		return nil
	}
	page := store.ListPage{Miss: a.miss()}
	if page.Miss == "" && a.ok() && a.json && !a.ambiguous {
		page, err = d.Listed(o, number, a.status, a.header, a.body)
	} else if page.Miss == "" {
		err = fmt.Errorf("it was answered %s", a.says())
	}
	l.Rows = append(l.Rows, page.Rows...)
	switch l.Status = a.status; {
	case err != nil:
		l.Unusable = clean(a.hide(err.Error()), 300)
	case page.Miss != "":
		outage := a.outage(page.Miss)
		l.Outage = &outage
	}
	return page.Next
}
