package target

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/shop/mapping"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Lists implements effects.ListingDialect.
func (d *Dialect) Lists() (can, keyless bool) {
	return d.At.List != "", d.At.List != "" && d.Config.Keyless
}

// List implements effects.ListingDialect.
func (d *Dialect) List(o outbox.Outgoing, next string) (l outbox.Request, err error) {
	if d, err = d.routed(o); err != nil {
		return l, err
	}
	return d.page(d.At.List, "list", o, next)
}

// LookupPage implements effects.PagingDialect.
func (d *Dialect) LookupPage(o outbox.Outgoing, next string) (l outbox.Request, err error) {
	if d, err = d.routed(o); err != nil {
		return l, err
	}
	return d.page(d.At.Lookup, "lookup", o, next)
}

// page is the request for one page. A POST gets next in its body. For a GET it is an address below the target's base, or
// more of the first page's query, so that no answer can lead the token to another host.
func (d *Dialect) page(address, formula string, o outbox.Outgoing, next string) (l outbox.Request, err error) {
	t, err := d.ticket(o)
	if err == nil && d.At.Ask == "" {
		err = d.addAsked(&t, nil)
	}
	if err != nil {
		return l, err
	}
	t.fields["next"] = nil
	if next != "" {
		t.fields["next"] = next
	}
	switch l, err = d.request(address, formula, t); {
	case err != nil, next == "", d.formulas[formula] != nil:
	case strings.HasPrefix(next, "/") && !dots.MatchString(next):
		l.URL = d.At.base + d.version.Address(next)
	case next[0] == '&' && strings.Contains(l.URL, "?"):
		l.URL += next
	case next[0] == '&':
		l.URL += "?" + next[1:]
	default:
		err = errors.New("next is no address at this service: let it begin with / or with &")
	}
	return l, err
}

// misses are the words of listed for a 2xx that tells of an outage.
var misses = map[string]outbox.Evidence{"not yet": outbox.NotYet, "offline": outbox.NotSent}

// refusals are its words for a 2xx which says clearly that there is no list to be had.
var refusals = map[string]shop.ReadCause{"denied": shop.ReadDenied, "no list": shop.ReadNoList}

// Listed implements effects.ListingDialect.
func (d *Dialect) Listed(o outbox.Outgoing, page, status int, h http.Header, body []byte) (p shop.ListPage, err error) {
	t, err := d.ticket(o)
	if err != nil {
		return p, err
	}
	answer, err := response(status, h, body)
	if err != nil {
		return p, err
	}
	answer["page"] = page
	result, err := d.run("listed", answer, t)
	if err != nil {
		return p, err
	}
	p.Miss, p.Refused = misses[text(result)], refusals[text(result)]
	if p.Miss != "" || p.Refused != "" {
		return p, nil
	}
	fields, _ := result.(map[string]any)
	p.Leads = fields["refunds"] == nil
	p.Rows, p.Next, err = mapping.RefundPage(result, d.Config.MinorUnits, strings.ToUpper(text(t.fields["currency"])))
	original := d.copiesNothing(o.AggregateID)
	for _, row := range p.Rows {
		m := &row.Movements[0]
		m.Keyless = m.Keyless || d.Config.Keyless
		m.Original = original && m.Teller == book.Shop && m.Kind == book.Refunded
	}
	return p, err
}

// copiesNothing reports whether an order is of a source that is set to copy nothing. The ids of a source begin with its name.
func (d *Dialect) copiesNothing(orderID string) bool {
	return slices.ContainsFunc(d.CopyNothing, func(source string) bool { return strings.HasPrefix(orderID, source+"/") })
}
