package relay

import (
	"errors"
	"testing"

	"comanda/relay/internal/relaytest"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestRefundWithoutGatewayWaits(t *testing.T) {
	source := func(tx *outbox.Tx) error { return shop.In(tx).PutSource(shop.Source{Name: "shop"}) }
	connect := func(name string) func(*outbox.Tx) error {
		return func(tx *outbox.Tx) error {
			_, err := tx.MakeReal([]outbox.TargetAddress{{Name: name, URL: "https://service.example/"}}, "start")
			return err
		}
	}
	mailRule := func(tx *outbox.Tx) error {
		_, err := shop.In(tx).SetRules([]shop.Rule{{On: "part_refund.done", Ticket: "mail"}}, "start")
		return errors.Join(err, connect("mail")(tx))
	}
	for name, c := range map[string]struct {
		change func(*outbox.Tx) error
		status string
	}{
		"the lesson":                       {func(*outbox.Tx) error { return nil }, outbox.StatusDone},
		"a source":                         {source, outbox.StatusReview},
		"a sender":                         {func(tx *outbox.Tx) error { return shop.In(tx).NoteSender("kiosk") }, outbox.StatusReview},
		"a real rule":                      {mailRule, outbox.StatusReview},
		"a real warehouse":                 {connect(outbox.LedgerInventory), outbox.StatusReview},
		"an effect that hears of no order": {connect("mail"), outbox.StatusDone},
		"a throwaway copy":                 {func(tx *outbox.Tx) error { return errors.Join(source(tx), tx.MakeLab("test")) }, outbox.StatusDone},
	} {
		withoutGateway(t, name, func(s *till) {
			s.part("P", "a") // before the settings change
			relaytest.Write(s.T, s.db, c.change)
			s.passes(1, 0)
			s.want(1, c.status, "", 0)
			if simulated := s.value(`SELECT count(*) FROM ledger`) == "1"; simulated != (c.status == outbox.StatusDone) {
				s.Errorf("simulated is %t", simulated)
			}
		})
	}
	withoutGateway(t, "a refund at the gateway's dashboard is asked about", func(s *till) {
		relaytest.Write(s.T, s.db, source)
		s.part("P", "a")
		s.part("P", "b")
		s.passes(1, 0)
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error { return shop.In(tx).Book("", "stripe", listedRefund("re_9", "pi_1")) })
		s.asks(book.AskInstead, book.AskInstead)
		for _, do := range []book.Action{book.ActNo, book.ActYes} {
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				statement, err := shop.In(tx).Statement("P")
				if err != nil {
					return err
				}
				_, err = shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "P", ID: string(do), Do: do, Question: statement.Questions[0].ID, Who: "ana"})
				return err
			})
		}
		s.passes(1, 0)
		s.want(1, outbox.StatusReview, "no gateway", 0)
		s.want(2, outbox.StatusDone, "", 0)
	})
}

// withoutGateway is atTill for a shop that has no real target.
func withoutGateway(t *testing.T, name string, story func(s *till)) {
	atTill(t, name, func(s *till) {
		for _, target := range []string{outbox.LedgerRefund, outbox.LedgerInventory} {
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				_, err := tx.TargetLocal(target, "test")
				return err
			})
		}
		s.change = append(s.change, func(o *Options) { o.Remotes = nil })
		story(s)
	})
}
