package relay

import (
	"errors"
	"testing"

	"comanda/schema/book"
	"comanda/store"
)

func TestRefundWithoutGatewayWaits(t *testing.T) {
	source := func(tx *store.Tx) error { return tx.PutSource(store.Source{Name: "shop"}) }
	connect := func(name string) func(*store.Tx) error {
		return func(tx *store.Tx) error {
			_, err := tx.MakeReal([]store.TargetAddress{{Name: name, URL: "https://service.example/"}}, "start")
			return err
		}
	}
	mailRule := func(tx *store.Tx) error {
		_, err := tx.SetRules([]store.Rule{{On: "part_refund.done", Ticket: "mail"}}, "start")
		return errors.Join(err, connect("mail")(tx))
	}
	for name, c := range map[string]struct {
		change func(*store.Tx) error
		status string
	}{
		"the lesson":                       {func(*store.Tx) error { return nil }, store.StatusDone},
		"a source":                         {source, store.StatusReview},
		"a sender":                         {func(tx *store.Tx) error { return tx.NoteSender("kiosk") }, store.StatusReview},
		"a real rule":                      {mailRule, store.StatusReview},
		"a real warehouse":                 {connect(store.LedgerInventory), store.StatusReview},
		"an effect that hears of no order": {connect("mail"), store.StatusDone},
		"a throwaway copy":                 {func(tx *store.Tx) error { return errors.Join(source(tx), tx.MakeLab("test")) }, store.StatusDone},
	} {
		withoutGateway(t, name, func(s *till) {
			s.part("P", "a") // before the settings change
			write(s.T, s.db, c.change)
			s.passes(1, 0)
			s.want(1, c.status, "", 0)
			if simulated := s.value(`SELECT count(*) FROM ledger`) == "1"; simulated != (c.status == store.StatusDone) {
				s.Errorf("simulated is %t", simulated)
			}
		})
	}
	withoutGateway(t, "a refund at the gateway's dashboard is asked about", func(s *till) {
		write(s.T, s.db, source)
		s.part("P", "a")
		s.part("P", "b")
		s.passes(1, 0)
		write(s.T, s.db, func(tx *store.Tx) error { return tx.Book("", "stripe", listedRefund("re_9", "pi_1")) })
		s.asks(book.AskInstead, book.AskInstead)
		for _, do := range []book.Act{book.ActNo, book.ActYes} {
			write(s.T, s.db, func(tx *store.Tx) error {
				statement, err := tx.Statement("P")
				if err != nil {
					return err
				}
				_, err = tx.DoMoney(store.MoneyAct{OrderID: "P", ID: string(do), Do: do, Question: statement.Questions[0].ID, Who: "ana"})
				return err
			})
		}
		s.passes(1, 0)
		s.want(1, store.StatusReview, "no gateway", 0)
		s.want(2, store.StatusDone, "", 0)
	})
}

// withoutGateway is atTill for a shop that has no real target.
func withoutGateway(t *testing.T, name string, story func(s *till)) {
	atTill(t, name, func(s *till) {
		for _, target := range []string{store.LedgerRefund, store.LedgerInventory} {
			write(s.T, s.db, func(tx *store.Tx) error {
				_, err := tx.TargetLocal(target, "test")
				return err
			})
		}
		s.change = append(s.change, func(o *Options) { o.Remotes = nil })
		story(s)
	})
}
