package home

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// settleView is the question before items are marked as settled.
type settleView struct {
	Wrong string // the form's error, or ""
	Does  string // what settling does to this kind
	Kind  string
	Items []item
	N     int // of Items
}

func newSettleView(l *page.Language, kind string, items []item) settleView {
	return settleView{Does: l.Say("settle.does." + kind), Kind: kind, Items: items, N: len(items)}
}

// confirmSettle is GET /attention/confirm?kind=refused, with an id or for all of that kind.
func (c *Pages) confirmSettle(v *page.Visit) error {
	kind := v.QueryParam("kind")
	items, err := readToSettle(v, kind, v.QueryParam("id"))
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "settle", page.Sheet{Body: newSettleView(v.Lang, kind, items)})
}

// readToSettle reads the open item with that id, or with "" all of its kind.
func readToSettle(v *page.Visit, kindName, id string) (items []item, err error) {
	kind, known := itemKinds[kindName]
	if !known {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	err = v.View(func(tx *outbox.Tx) (err error) {
		items, err = readItems(v, tx, kind, id, acts.MostAtOnce)
		return err
	})
	return items, err
}

// settleItems is POST /attention/settle with the ids that the confirmation showed.
func (c *Pages) settleItems(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	reason := f.Get("reason")
	if err := acts.CheckReason(reason); err != nil {
		return page.ActRefusal(err)
	}
	if strings.TrimSpace(reason) == "" {
		items, err := readToSettle(v, f.Get("kind"), "")
		if err != nil {
			return err
		}
		items = slices.DeleteFunc(items, func(i item) bool { return !slices.Contains(f["id"], i.ID) })
		view := newSettleView(v.Lang, f.Get("kind"), items)
		view.Wrong = v.Lang.Say("confirm.needs_reason")
		return v.Show(http.StatusUnprocessableEntity, "settle", page.Sheet{Path: "/attention", Body: view})
	}
	ids, err := changeItems(v, f, func(k itemKind, tx *outbox.Tx, id string) (bool, error) { return k.settle(tx, id, v.Who(), reason) })
	switch {
	case err != nil:
		return err
	case len(ids) == 0:
		return v.Tell("/attention", &page.Flash{Warn: true, Text: v.Lang.Say("settle.nothing")})
	}
	return v.Done("/attention", v.Lang.Say("settle.done", "N", len(ids)), page.Undo{Path: "/attention/undo", Fields: url.Values{"kind": f["kind"], "id": ids}})
}

// reopenItems is POST /attention/undo.
func (c *Pages) reopenItems(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	ids, err := changeItems(v, f, func(k itemKind, tx *outbox.Tx, id string) (bool, error) { return k.reopen(tx, id, v.Who()) })
	if err != nil {
		return err
	}
	return v.TellUndone("/attention", len(ids), len(f["id"]))
}

// changeItems applies change to a form's items, and returns those that it changed.
func changeItems(v *page.Visit, f url.Values, change func(itemKind, *outbox.Tx, string) (bool, error)) (ids []string, err error) {
	kind, known := itemKinds[f.Get("kind")]
	if !known || len(f["id"]) > acts.MostAtOnce {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	changed := make([]bool, len(f["id"]))
	err = v.Site.DB.InTurns(v.Request().Context(), len(changed), func(tx *outbox.Tx, i int) (err error) {
		changed[i], err = change(kind, tx, f["id"][i])
		return err
	})
	for i, id := range f["id"] {
		if changed[i] {
			ids = append(ids, id)
		}
	}
	return ids, err
}
