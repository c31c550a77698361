package home

import (
	"errors"
	"net/http"
	"net/url"
	"strconv"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/page"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const (
	differencesPath    = "/attention/differences"
	differencesPerPage = 200
)

// differenceList is a page of the open differences of one kind.
type differenceList struct {
	Kind    outbox.DifferenceKind
	N       int64 // listed or not
	Items   []acts.Difference
	HasMore bool
	Gap     string // see backup.GapName
}

// readDifferenceLists reads the first differences of each kind, so that many lost sales hide no money.
func readDifferenceLists(tx *outbox.Tx) (all []differenceList, err error) {
	counts, err := tx.CountDifferences()
	if err != nil {
		return nil, err
	}
	for _, kind := range outbox.DifferenceKinds {
		if counts[kind] > 0 {
			all = append(all, differenceList{Kind: kind, N: counts[kind]})
		}
	}
	return outbox.Map(tx, all, func(list differenceList) (differenceList, error) {
		err := list.read(tx, 0, page.ShownItems)
		return list, err
	})
}

func (list *differenceList) read(tx *outbox.Tx, after int64, limit int) error {
	epoch, err := tx.Epoch()
	if err != nil {
		return err
	}
	list.Gap = backup.GapName(epoch)
	items, err := acts.Differences(tx, list.Kind, after, limit+1)
	list.Items, list.HasMore = shop.Page(items, limit)
	return err
}

// differencesPage is GET /attention/differences?kind=sale&after=12: those that Attention has no room for.
func (c *Pages) differencesPage(v *page.Visit) error {
	list := differenceList{Kind: outbox.DifferenceKind(v.QueryParam("kind"))}
	after, _ := strconv.ParseInt(v.QueryParam("after"), 10, 64) // anything else is the first page
	err := v.View(func(tx *outbox.Tx) error {
		counts, err := tx.CountDifferences()
		if err != nil {
			return err
		}
		if list.N = counts[list.Kind]; list.N == 0 {
			return nil
		}
		return list.read(tx, after, differencesPerPage)
	})
	if err != nil {
		return err
	}
	if list.N == 0 {
		return v.Back("/attention")
	}
	return v.Show(http.StatusOK, "differences", page.Sheet{Body: newDifferencesView(v, list)})
}

// actOnDifferences is POST /attention/differences.
func (c *Pages) actOnDifferences(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	var report acts.DifferenceReport
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		report, err = carryDifferenceAct(tx, f, v.Who())
		return err
	})
	refuse := func(id string, notes ...string) error {
		return v.Tell("/attention", &page.Flash{Warn: true, Text: v.Lang.Say(id), Notes: notes})
	}
	switch {
	case errors.Is(err, acts.ErrNoDifference):
		return refuse("differences.gone")
	case errors.Is(err, acts.ErrDismissalNeedsReason):
		return refuse("confirm.needs_reason")
	case errors.Is(err, shop.ErrCannotEnter):
		return refuse("differences.cannot_enter", translate.In(err, v.Lang.Code))
	case err != nil:
		return page.ActRefusal(err)
	}
	return v.Done("/attention", page.AsSentence(report.In(v.Lang.Locale())))
}

func carryDifferenceAct(tx *outbox.Tx, f url.Values, who string) (none acts.DifferenceReport, err error) {
	epoch, err := tx.Epoch()
	if err != nil {
		return none, err
	}
	if f.Get("gap") != backup.GapName(epoch) { // a later restore may have given the number to another difference
		return none, acts.ErrNoDifference
	}
	id, _ := strconv.ParseInt(f.Get("id"), 10, 64) // no difference has the number 0
	switch f.Get("do") {
	case "enter":
		return acts.EnterAgain(tx, id, who)
	case "dismiss":
		return acts.DismissDifference(tx, id, who, f.Get("reason"))
	case "dismiss_all":
		return acts.DismissListed(tx, outbox.DifferenceKind(f.Get("kind")), who)
	}
	return none, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
}
