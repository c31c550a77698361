package effects

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// ListingDialect is a Dialect that may know how to list a payment's refunds.
type ListingDialect interface {
	Dialect
	// Lists reports whether it does, and whether the rows never have our key.
	Lists() (can, keyless bool)
	// List is the read-only request for one page; next is "" for the first. Without a URL there is nothing to read.
	List(o outbox.Outgoing, next string) (outbox.Request, error)
	// Listed reads a 2xx in JSON. Pages count from 1.
	Listed(o outbox.Outgoing, page, status int, h http.Header, body []byte) (shop.ListPage, error)
}

// mostPages bounds the requests for one list.
const mostPages = 50

// Lists reports whether the target can list a payment's refunds, and whether the rows never have our key.
func (t *Target) Lists() (can, keyless bool) {
	if d, ok := t.conf.Dialect.(ListingDialect); ok {
		return d.Lists()
	}
	return false, false
}

// List reads the refunds of a ticket's payment. It keeps the rows that can be read of an unusable list.
func (t *Target) List(ctx context.Context, o outbox.Outgoing) (l shop.Listing) {
	d, ok := t.conf.Dialect.(ListingDialect)
	if !ok {
		return l
	}
	pages := []string{""} // how each page is asked for; a page that is read may add more
	begun := false        // a page of the list itself has been read
	for i := 0; i < len(pages) && l.Outage == nil && l.Understood(); i++ {
		if i == mostPages {
			unusable(&l, outbox.NewReason(fmt.Sprintf("it has more than %d pages", mostPages), outbox.CauseAnswered, "kind", "many_pages", "pages", fmt.Sprint(mostPages)))
			break
		}
		page := t.readPage(ctx, d, o, i+1, pages[i], &l)
		if begun { // the list exists and the token may read it, so a refusal now is a bad page like any other
			l.Refused = ""
		}
		begun = begun || !page.Leads
		for _, next := range page.Next {
			if slices.Contains(pages, next) {
				unusable(&l, outbox.NewReason("listed gave the same next twice", outbox.CauseAnswered, "kind", "same_page"))
			} else if len(pages) <= mostPages {
				pages = append(pages, next)
			}
		}
	}
	return l
}

func unusable(l *shop.Listing, reason outbox.Reason) { *l = l.Saying(reason) }

// readPage adds one page to l. It returns the zero value if there was none to understand.
func (t *Target) readPage(ctx context.Context, d ListingDialect, o outbox.Outgoing, number int, at string, l *shop.Listing) (none shop.ListPage) {
	q, err := d.List(o, at)
	if err == nil && o.WentOut { // any other request may be made anew, with today's headers
		q, err = t.withHeadersOfLastSend(q, o)
	}
	if err != nil {
		l.Unusable = clean(translate.Text(err), 300)
		return none
	}
	if q.URL == "" {
		return none
	}
	x := t.exchange(ctx, t.lists, q)
	a := x.answer
	if a == nil {
		r := x.unanswered(q.URL)
		if r.Evidence == outbox.Denied { // no token could be had
			l.Status = r.Status
			unusable(l, r.Reason())
			l.Refused = shop.ReadDenied
			return none
		}
		l.Outage = new(outbox.Reply{Evidence: outbox.NotSent, Unreachable: true}.Saying(x.askedInVain(q.URL)))
		return none
	}
	l.Status = a.status
	l.Dates.Header = t.dateHeader(a)
	// The gateway has answered, so a list that breaks off counts as garbled, and not as an outage.
	halfDocument := a.ok() && errors.Is(a.cut, io.ErrUnexpectedEOF)
	miss := a.miss()
	if miss != "" && !halfDocument {
		l.Outage = new(a.outage(miss))
		return none
	}
	if !a.ok() || !a.json || a.ambiguous {
		unusable(l, before(remarkOfList, a.reason()))
		l.Refused = a.refusesList()
		return none
	}
	page, err := d.Listed(o, number, a.status, a.header, a.body)
	l.Rows = append(l.Rows, page.Rows...)
	if err != nil {
		l.Unusable = clean(a.hide(translate.Text(err)), 300)
		return none
	}
	switch {
	case page.Miss != "":
		l.Outage = new(a.outage(page.Miss))
	case page.Refused != "":
		unusable(l, before(remarkOfList, a.reason()))
		l.Refused = page.Refused
	}
	return page
}

// refusesList tells whether an answer says clearly that there is no list to be had, and why; "" if it does not. A page of
// HTML comes from a proxy or a firewall, which knows nothing about the gateway's refunds.
func (a *answer) refusesList() shop.ReadCause {
	switch a.status {
	case http.StatusUnauthorized: // whoever has said it
		return shop.ReadDenied
	case http.StatusForbidden:
		empty := a.isWhole() && a.isBlank()
		if a.json || empty {
			return shop.ReadDenied
		}
	case http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusGone:
		if a.json && len(a.object) > 0 { // an empty object is no verdict of the gateway's
			return shop.ReadNoList
		}
	case http.StatusBadRequest: // Stripe's, when a parameter names a payment that it does not know
		var inner struct{ Code string }
		_ = json.Unmarshal(a.object["error"], &inner) // an error of another shape has no code
		if inner.Code == "resource_missing" {
			return shop.ReadNoList
		}
	}
	return ""
}
