package setup

import (
	"context"
	"slices"
	"strings"

	"comanda/handlers/settings/tomldoc"
	"comanda/store/outbox"
)

// The changes in this file need no form of a whole table. Their error is a *Refusal or outbox.ErrNotFound.

// EndTrial has a source's orders decided from now on.
func (e *Editor) EndTrial(ctx context.Context, source string) (Result, error) {
	return e.changeTable(ctx, func(doc document) (*draft, error) {
		t, err := doc.find(Source, source)
		d := &draft{table: t}
		d.set("trial", nil)
		return d, err
	})
}

// LimitADay bounds the sum of the refunds in one currency within a day. Other limits stay.
func (e *Editor) LimitADay(ctx context.Context, amount, currency string) (Result, error) {
	if by := e.opt.Overrides["refund-limit"].By; by != "" {
		return Result{}, &Refusal{Code: "given", Says: []string{by}}
	}
	result, err := e.changeTable(ctx, func(doc document) (*draft, error) {
		gateways, unit := doc.tables(outbox.LedgerRefund), " "+currency+"/day"
		d := &draft{table: gateways[max(0, slices.IndexFunc(gateways, func(t table) bool { return t.values["limit"] != "" }))]}
		if len(d.table.values) == 0 {
			return nil, ErrByHand
		}
		var limits []any
		for _, one := range listComma.Split(d.table.values["limit"], -1) {
			if one != "" && !strings.HasSuffix(one, unit) {
				limits = append(limits, one)
			}
		}
		d.set("limit", append(limits, amount+unit))
		return d, nil
	})
	result.Outlook = "limit"
	return result, err
}

func (e *Editor) changeTable(ctx context.Context, change func(document) (*draft, error)) (Result, error) {
	return e.change(ctx, func(text string, doc document) (*draft, error) {
		d, err := change(doc)
		if err != nil || d.assignments == nil {
			return nil, err
		}
		d.after, err = d.table.edit(text, d.assignments)
		return d, err
	})
}

// SetZone sets the shop's time zone.
func (e *Editor) SetZone(ctx context.Context, zone string) (Result, error) {
	if given := e.opt.Overrides["zone"]; given.By != "" && given.Value != zone {
		return Result{}, &Refusal{Code: "given", Says: []string{given.By}}
	}
	return e.change(ctx, func(text string, doc document) (*draft, error) {
		if doc["zone"] == zone {
			return nil, nil
		}
		a, all := assignment{"zone", zone}, tomldoc.Spans(text)
		d := &draft{assignments: []assignment{a}, table: table{kind: a.key, path: []string{a.key}}}
		if i := slices.IndexFunc(all, func(s tomldoc.Span) bool { return slices.Equal(s.Path, d.table.path) }); i >= 0 {
			d.after = text[:all[i].Value] + literal(zone) + text[all[i].End:]
		} else {
			first, rest, _ := strings.Cut(text, "\n") // managed = true
			d.after = first + "\n" + a.line() + newline(text) + rest
		}
		return d, nil
	})
}

// change saves a draft of the file as it is now. A nil draft has nothing to change.
func (e *Editor) change(ctx context.Context, draftOf func(text string, doc document) (*draft, error)) (Result, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	file, doc, err := e.read()
	if err != nil {
		return Result{}, err
	}
	d, err := draftOf(file.text, doc)
	if err != nil || d == nil {
		return Result{}, err
	}
	if file.State != Managed {
		return Result{}, &Refusal{Code: "not_managed", Says: []string{file.Path, d.summary()}}
	}
	if d.prepare != nil {
		if err := d.prepare(); err != nil {
			return Result{}, err
		}
	}
	d.before = file.text
	return e.commit(ctx, d)
}
