package backup

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/shop"
)

// ShownList is the part of a restore's list that one page has shown. Its form carries it in the field seen.
type ShownList struct {
	Gap     string // see GapName
	Tickets []int64
}

// GapName tells the gaps of two restores apart. One backup that is restored twice has the same numbers of epochs and of tickets.
func GapName(e outbox.Epoch) string { return fmt.Sprintf("%d.%d", e.Number, e.BeganAt) }

func (l ShownList) String() string {
	words := []string{l.Gap}
	for _, id := range l.Tickets {
		words = append(words, strconv.FormatInt(id, 10))
	}
	return strings.Join(words, "_")
}

// readShown reads the form's list, less the refunds that the person keeps waiting.
func readShown(f url.Values) (l ShownList, ok bool) {
	words := strings.Split(f.Get("seen"), "_")
	l.Gap = words[0]
	for _, word := range words[1:] {
		id, err := strconv.ParseInt(word, 10, 64)
		if err != nil {
			return ShownList{}, false
		}
		if !slices.Contains(f["keep"], word) {
			l.Tickets = append(l.Tickets, id)
		}
	}
	return l, strings.Contains(l.Gap, ".")
}

var errOtherGap = errors.New("the page was of another restore")

// catchUp is POST /restore/caught-up. It releases only the refunds that the form's page has shown.
func (c *Pages) catchUp(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	shown, ok := readShown(f)
	if !ok {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	var left backup.GapRefunds
	var holdsUndated bool
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error {
		epoch, err := tx.Epoch()
		if err != nil {
			return err
		}
		if shown.Gap != GapName(epoch) {
			return errOtherGap
		}
		list, err := ReadChecklist(tx, c.DB.Path(), epoch)
		if err != nil {
			return err
		}
		if epoch.Open() && len(list.Steps) > 0 { // the till's other steps outlast the epoch
			if err := restore.In(tx).TickRestoreStep(OldOrders, true, v.Who()); err != nil {
				return err
			}
		}
		holdsUndated, err = shop.In(tx).HoldsUndatedRefunds()
		if err != nil {
			return err
		}
		left, err = restore.In(tx).CatchUpOnly(v.Who(), shown.Tickets)
		return err
	})
	switch {
	case errors.Is(err, db.ErrRefused):
		return page.Refusal{Status: http.StatusConflict, Word: "restored.early"}
	case errors.Is(err, errOtherGap):
		return v.Tell("/attention", &page.Flash{Text: v.Lang.Say("restored.stale"), Warn: true})
	case err != nil:
		return err
	case len(left) > 0:
		return v.Done("/attention", v.Lang.Say("restored.left", "N", len(left), "Sums", v.Lang.Sums(left)))
	case holdsUndated && !v.Lang.NoShop:
		return v.Done("/attention", v.Lang.Say("restored.done_undated"))
	}
	return v.Done("/attention", v.Lang.Say("restored.done"))
}
