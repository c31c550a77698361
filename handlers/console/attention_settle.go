package console

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/acts"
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
func (c *Console) confirmSettle(v *visit) error {
	s := settleSheet{Kind: v.QueryParam("kind")}
	if err := s.read(v, v.QueryParam("id")); err != nil {
		return err
	}
	return v.show(http.StatusOK, "settle", sheet{Body: &s})
}

func (s *settleSheet) read(v *visit, id string) error {
	kind, known := itemKinds[s.Kind]
	if !known {
		return refusal{http.StatusBadRequest, "error.form", ""}
	}
	return v.view(func(tx *store.Tx) (err error) {
		s.Items, err = v.readItems(tx, kind, id, acts.MostAtOnce)
		return err
	})
}

// settleItems is POST /attention/settle with the ids that the confirmation showed.
func (c *Console) settleItems(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	reason := f.Get("reason")
	if err := acts.CheckReason(reason); err != nil {
		return actRefusal(err)
	}
	if strings.TrimSpace(reason) == "" {
		s := settleSheet{Kind: f.Get("kind"), Wrong: "confirm.needs_reason"}
		if err := s.read(v, ""); err != nil {
			return err
		}
		s.Items = slices.DeleteFunc(s.Items, func(i item) bool { return !slices.Contains(f["id"], i.ID) })
		return v.show(http.StatusUnprocessableEntity, "settle", sheet{Path: "/attention", Body: &s})
	}
	ids, err := v.changeItems(f, func(k itemKind, tx *store.Tx, id string) (bool, error) { return k.settle(tx, id, v.who(), reason) })
	switch {
	case err != nil:
		return err
	case len(ids) == 0:
		return v.tell("/attention", &flash{Warn: true, Text: v.lang.say("settle.nothing")})
	}
	return v.done("/attention", v.lang.say("settle.done", "N", len(ids)), undo{"/attention/undo", url.Values{"kind": f["kind"], "id": ids}})
}

// reopenItems is POST /attention/undo.
func (c *Console) reopenItems(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	ids, err := v.changeItems(f, func(k itemKind, tx *store.Tx, id string) (bool, error) { return k.reopen(tx, id, v.who()) })
	if err != nil {
		return err
	}
	return v.tellUndone("/attention", len(ids), len(f["id"]))
}

// changeItems applies change to a form's items, and returns those that it changed.
func (v *visit) changeItems(f url.Values, change func(itemKind, *store.Tx, string) (bool, error)) (ids []string, err error) {
	kind, known := itemKinds[f.Get("kind")]
	if !known || len(f["id"]) > acts.MostAtOnce {
		return nil, refusal{http.StatusBadRequest, "error.form", ""}
	}
	changed := make([]bool, len(f["id"]))
	err = v.console.opt.DB.InTurns(v.Request().Context(), len(changed), func(tx *store.Tx, i int) (err error) {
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

// tellUndone says for how many of its items an act was undone.
func (v *visit) tellUndone(path string, n, of int) error {
	f := &flash{Text: v.lang.say("undo.done", "N", n), Warn: n < of}
	if n == 0 {
		f.Text = v.lang.say("result.nothing")
	}
	if n < of {
		f.Notes = []string{v.lang.say("undo.too_late", "N", of-n)}
	}
	return v.tell(path, f)
}
