package cli

import (
	"errors"
	"fmt"

	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/shop"
)

// catchUp is restore --caught-up.
func (c *restoreCmd) catchUp(s *session) error {
	if err := refuseUnreadRows(s, c.DB); err != nil {
		return err
	}
	var says, waitingRuns string
	var refunds backup.GapRefunds
	err := s.update(c.DB, func(tx *outbox.Tx) (err error) {
		if refunds, err = restore.In(tx).AwaitingCatchUp(); err != nil {
			return err
		}
		if waitingRuns, err = restoredRunsText(tx); err != nil {
			return err
		}
		if says, err = endEpochs(tx); err != nil {
			return err
		}
		if len(refunds) > 0 && !c.Yes { // this rolls back, so a preview meets the same refusals as the act
			return errPreview
		}
		return nil
	})
	if errors.Is(err, errPreview) {
		return c.previewCatchUp(s, refunds)
	}
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(restoreResult(says, refunds))
	}
	s.printf("%s\n", says)
	if waitingRuns != "" {
		s.printf("%s\n", s.show(onFile(waitingRuns, c.DB)))
	}
	if len(refunds) == 0 {
		return nil
	}
	return s.listRefunds("these had waited, and go out now", refunds)
}

// endEpochs catches up, and says what follows from that.
func endEpochs(tx *outbox.Tx) (string, error) {
	holdsUndated, err := shop.In(tx).HoldsUndatedRefunds()
	if err != nil {
		return "", err
	}
	changed, err := restore.In(tx).CatchUp(who())
	switch {
	case !changed:
		return "there was nothing to catch up with", err
	case holdsUndated:
		return "an application's new tickets that come from now on are carried out as usual; " + undatedRefundsWait, err
	}
	return "an application's new tickets and orders without a time that come from now on are carried out as usual; " + outbox.EarlyCatchUp, err
}

// previewCatchUp lists the refunds that --yes would send, and returns errPreview.
func (c *restoreCmd) previewCatchUp(s *session, refunds backup.GapRefunds) (err error) {
	const says = "these refunds wait, and would go out. First settle or discard those that were paid another way or given up since the backup"
	if c.JSON {
		result := restoreResult(says, refunds)
		result["ok"], result["preview"] = false, true
		err = s.json(result)
	} else {
		err = s.listRefunds(says, refunds)
	}
	if err != nil {
		return err
	}
	return errPreview
}

// restoreResult is the JSON of restore without a file.
func restoreResult(says string, refunds backup.GapRefunds) map[string]any {
	return map[string]any{"ok": true, "detail": says, "refunds": refunds, "sums": refunds.Sums()}
}

func (s *session) listRefunds(heading string, refunds backup.GapRefunds) error {
	s.printf("%s: %s\n", heading, s.show(refunds.Total()))
	return s.table(func(row func(...string)) {
		row("TICKET", "ORDER", "AMOUNT")
		for _, r := range refunds {
			row(fmt.Sprint(r.TicketID), r.OrderID, r.Amount+" "+r.Currency)
		}
	})
}
