package home

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store"
)

// settleSheet is the question before items are marked as settled.
type settleSheet struct {
	Kind   string
	Items  []item
	Reason string
	Wrong  string // the form's error, or ""
}

// confirmSettle is GET /attention/confirm?kind=refused, with an id or for all of that kind.
func (c *Pages) confirmSettle(v *page.Visit) error {
	s := settleSheet{Kind: v.QueryParam("kind")}
	if err := s.read(v, v.QueryParam("id")); err != nil {
		return err
	}
	return v.Show(http.StatusOK, "settle", page.Sheet{Body: &s})
}

func (s *settleSheet) read(v *page.Visit, id string) error {
	kind, known := itemKinds[s.Kind]
	if !known {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return v.View(func(tx *store.Tx) (err error) {
		s.Items, err = readItems(v, tx, kind, id, acts.MostAtOnce)
		return err
	})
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
		s := settleSheet{Kind: f.Get("kind"), Wrong: "confirm.needs_reason"}
		if err := s.read(v, ""); err != nil {
			return err
		}
		s.Items = slices.DeleteFunc(s.Items, func(i item) bool { return !slices.Contains(f["id"], i.ID) })
		return v.Show(http.StatusUnprocessableEntity, "settle", page.Sheet{Path: "/attention", Body: &s})
	}
	ids, err := changeItems(v, f, func(k itemKind, tx *store.Tx, id string) (bool, error) { return k.settle(tx, id, v.Who(), reason) })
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
	ids, err := changeItems(v, f, func(k itemKind, tx *store.Tx, id string) (bool, error) { return k.reopen(tx, id, v.Who()) })
	if err != nil {
		return err
	}
	return v.TellUndone("/attention", len(ids), len(f["id"]))
}

// changeItems applies change to a form's items, and returns those that it changed.
func changeItems(v *page.Visit, f url.Values, change func(itemKind, *store.Tx, string) (bool, error)) (ids []string, err error) {
	kind, known := itemKinds[f.Get("kind")]
	if !known || len(f["id"]) > acts.MostAtOnce {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	changed := make([]bool, len(f["id"]))
	err = v.Site.DB.InTurns(v.Request().Context(), len(changed), func(tx *store.Tx, i int) (err error) {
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
