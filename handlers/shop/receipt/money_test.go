package receipt

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

const theOrder = "ORD-1"

// delivered is an order of 2154.00 whose three lines have gone out.
func (s *testShop) delivered() {
	s.lines(theOrder)
	for range 3 {
		s.local(outbox.LedgerInventory)
	}
}

func (s *testShop) report(r book.Report) {
	s.t.Helper()
	s.do(func(tx *outbox.Tx) error { return shop.In(tx).Book(theOrder, "vendor", r) })
}

func (s *testShop) atGateway(id, amount string, state book.Progress) {
	s.t.Helper()
	s.report(book.Report{Movements: []book.Movement{{Kind: book.Refunded, Teller: book.Gateway, State: state, Amount: amount, GatewayID: id}}})
}

func (s *testShop) atShop(id, amount string) {
	s.t.Helper()
	s.report(book.Report{Movements: []book.Movement{{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, Amount: amount, OwnID: id}}})
}

func (s *testShop) act(a shop.MoneyAction) {
	s.t.Helper()
	a.OrderID, a.ID, a.Who = theOrder, fmt.Sprint(a.Do, s.now.Second()), "ana"
	s.do(func(tx *outbox.Tx) error { _, err := shop.In(tx).DoMoney(a); return err })
}

func (s *testShop) part(amount string) {
	s.t.Helper()
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: theOrder, ID: "R-1", Amount: amount, Who: "ana"})
		return err
	})
}

// pay has the gateway make the next refund of a part, a rest or a cancellation.
func (s *testShop) pay(receipt string) { s.t.Helper(); s.send("refund", outbox.Happened, receipt) }

const (
	ownRefund = "refund:" + theOrder
	taken     = "inventory taken exactly once for 3 lines"
	confirmed = "effectively once, confirmed by the target"
)

// moneyPlays have the verdict, and the customer's list as kind, amount and state.
var moneyPlays = []struct {
	name, code, verdict, list string
	play                      func(s *testShop)
}{
	{"a refund at the gateway, and the shop's copy", InventoryOnce, taken + "; 300.00 MXN went back outside comanda", "whole 300.00 confirmed re_1", func(s *testShop) {
		s.delivered()
		s.atGateway("re_1", "300", book.Pending)
		s.atShop("7", "300")
		s.atGateway("re_1", "300", book.Done)
	}},
	{"the shop's word", InventoryOnce, taken + "; 300.00 MXN given back by the shop's word", "whole 300.00 noted 7", func(s *testShop) { s.delivered(); s.atShop("7", "300") }},
	{"a lower total", InventoryOnce, taken, "", func(s *testShop) {
		s.delivered()
		total, _ := money.Parse("400.00")
		s.report(book.Report{Total: &total})
	}},
	{"an open dispute", InventoryOnce, taken + "; 54.00 MXN under way outside comanda", "chargeback 54.00 disputed dp_1", func(s *testShop) {
		s.delivered()
		s.report(book.Report{Movements: []book.Movement{{Kind: book.Chargeback, Teller: book.Gateway, State: book.Pending, Amount: "54", GatewayID: "dp_1"}}})
	}},
	{"a part paid at the dashboard", InventoryOnce, taken + "; 600.00 of 2154.00 MXN in 1 part refund, 1 done: paid out, noted by hand", "part 600.00 confirmed re_1", func(s *testShop) {
		s.delivered()
		s.part("600")
		s.act(shop.MoneyAction{Do: book.ActPaid, Return: "R-1", Way: book.ByGateway, Reference: "re_1"})
		s.atGateway("re_1", "600", book.Done)
	}},
	{"a simulated part", InventoryOnce, taken + "; 30.00 of 2154.00 MXN in 1 part refund, 1 done: paid out exactly once; no money moved for 30.00 MXN, which was simulated",
		"part 30.00 simulated", func(s *testShop) { s.delivered(); s.part("30"); s.local(outbox.LedgerPartRefund) }},
	{"paid for real", RefundedConfirmed, "refunded " + confirmed + ` (receipt "re_1"); 2154.00 MXN paid for real after a simulation`, "whole 2154.00 confirmed re_1", func(s *testShop) {
		s.refund(theOrder)
		s.local(outbox.LedgerRefund)
		s.real()
		s.act(shop.MoneyAction{Do: book.ActReal})
		s.pay("re_1")
	}},
	{"some in cash", Owing, "needs a person: 2000.00 MXN have not gone back", "whole 154.00 noted cash, whole 2000.00 unclear", func(s *testShop) {
		s.refund(theOrder)
		s.act(shop.MoneyAction{Do: book.ActPaid, Return: ownRefund, Way: book.ByCash, Amount: "154"})
	}},
	{"some in cash, and an unexplained refund", Owing, "needs a person: 1990.00 MXN may not have gone back; 10.00 MXN went back outside comanda",
		"whole 154.00 noted cash, whole 1990.00 unclear, whole 10.00 confirmed re_1", func(s *testShop) {
			s.refund(theOrder)
			s.act(shop.MoneyAction{Do: book.ActPaid, Return: ownRefund, Way: book.ByCash, Amount: "154"})
			s.atGateway("re_1", "10", book.Done)
		}},
	{"some in cash, and the rest sent", RefundedMixed, `refunded: 1 confirmed by the target, 1 noted by hand (receipt "re_1"); 2000.00 MXN sent as a rest`,
		"whole 154.00 noted cash, whole 2000.00 confirmed re_1", func(s *testShop) {
			s.real()
			s.refund(theOrder)
			s.act(shop.MoneyAction{Do: book.ActPaid, Return: ownRefund, Way: book.ByCash, Amount: "154"})
			s.act(shop.MoneyAction{Do: book.ActRest, Return: ownRefund})
			s.pay("re_1")
		}},
	{"some in cash, and the rest given up", Discarded, "discarded: 1 of 1 ticket not carried out", "whole 154.00 noted cash, whole 2000.00 dropped", func(s *testShop) {
		s.refund(theOrder)
		s.act(shop.MoneyAction{Do: book.ActPaid, Return: ownRefund, Way: book.ByCash, Amount: "154"})
		s.act(shop.MoneyAction{Do: book.ActGiveUp, Return: ownRefund})
	}},
	{"cancelled", Cancelled, "cancelled: no line had gone out; 2154.00 of 2154.00 MXN in 1 refund, 1 done: paid out " + confirmed, "whole 2154.00 confirmed re_1", func(s *testShop) {
		s.real()
		s.lines(theOrder)
		s.act(shop.MoneyAction{Do: book.ActCancel})
		s.pay("re_1")
	}},
	{"a line cancelled", InventoryOnce, "inventory taken exactly once for 2 lines; 1 line cancelled; 54.00 of 2154.00 MXN in 1 part refund, 1 done: paid out, noted by hand",
		"part 54.00 noted cash", func(s *testShop) {
			s.lines(theOrder)
			s.act(shop.MoneyAction{Do: book.ActCancel, Amount: "54", Lines: []shop.PartLine{{SKU: "B"}}})
			s.act(shop.MoneyAction{Do: book.ActPaid, Return: s.story(theOrder).Money.Returns[0].Key, Way: book.ByCash})
			s.local(outbox.LedgerInventory)
			s.local(outbox.LedgerInventory)
		}},
	{"cancelled by the shop", Cancelled, "cancelled: " + taken + ", 0 released", "", func(s *testShop) { s.delivered(); s.report(book.Report{Ends: book.Cancelled}) }},
	{"a deposit without credit", RefundedOnce, "refunded exactly once", "whole 500.00 simulated", func(s *testShop) {
		s.record(shop.Order{OrderID: theOrder, Decision: outbox.LedgerRefund, Unpaid: true, Deposit: "500.00", LineItems: shop.JSON(`[]`)},
			outbox.NewTicket{AggregateID: theOrder, EffectType: outbox.TicketIssueRefund, Payload: shop.RefundPayload("500.00", "MXN"), Key: ownRefund})
		s.local(outbox.LedgerRefund)
	}},
	{"perhaps paid twice", MaybePaidTwice, "may have been paid twice: comanda sent 300.00 MXN, and the gateway refunded 300.00 MXN (re_2); " +
		"300.00 of 2154.00 MXN in 1 part refund, 1 done: paid out " + confirmed +
		"; 300.00 MXN went back outside comanda", "part 300.00 confirmed re_1, whole 300.00 confirmed re_2", func(s *testShop) {
		s.delivered()
		s.real()
		s.part("300")
		made := s.now.UnixMilli() + 1
		s.pay("re_1")
		s.report(book.Report{Movements: []book.Movement{{Kind: book.Refunded, Teller: book.Gateway, State: book.Done, Amount: "300", GatewayID: "re_2", At: made}}})
	}},
	{"paid twice", PaidTwice, "paid twice: 300.00 MXN went back by comanda and in another way too; 600.00 of 2154.00 MXN in 1 part refund, 1 done: paid out " + confirmed,
		"part 300.00 confirmed re_1, part 300.00 confirmed re_2", func(s *testShop) {
			s.delivered()
			s.real()
			s.part("300")
			s.pay("re_1")
			key := s.story(theOrder).Money.Returns[0].Key
			s.report(book.Report{Movements: []book.Movement{{Teller: book.Gateway, State: book.Done, Amount: "300", GatewayID: "re_2"}}})
			second := s.story(theOrder).Money.Refunds[1].ID
			s.do(func(tx *outbox.Tx) error {
				return shop.In(tx).Remark(theOrder, book.Remark{Says: book.Pays, Return: key, Refund: second})
			})
		}},
	{"overpaid", Overpaid, "overpaid: 100.00 MXN more went back than was paid; 100.00 MXN went back outside comanda", "whole 2154.00 confirmed re_1, whole 100.00 noted cash", overpay},
	{"overpaid, and seen to", RefundedConfirmed, "refunded " + confirmed + ` (receipt "re_1"); 100.00 MXN went back outside comanda; more went back than was owed, and a person has seen to it`,
		"whole 2154.00 confirmed re_1, whole 100.00 noted cash", func(s *testShop) { overpay(s); s.act(shop.MoneyAction{Do: book.ActSeen}) }},
}

func overpay(s *testShop) {
	s.real()
	s.refund(theOrder)
	s.pay("re_1")
	s.act(shop.MoneyAction{Do: book.ActNote, Amount: "100", Way: book.ByCash})
}

func listOf(s views.Story) string {
	var all []string
	for _, r := range Stated(*s.Money, false) {
		all = append(all, strings.Join(strings.Fields(fmt.Sprintln(r.Kind, r.Amount, r.State, r.Reference, r.Way)), " "))
	}
	return strings.Join(all, ", ")
}

// The proof and the customer's list tell each refund once, and the same after pruning.
func TestReceiptsReadTheStatement(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	for _, p := range moneyPlays {
		t.Run(p.name, func(t *testing.T) {
			s := newShopAtNoon(t)
			p.play(s)
			checkQueries(t, s, Of(s.story(theOrder)))
			for _, when := range []string{"before pruning", "after pruning"} {
				story := s.story(theOrder)
				if r := Of(story); r.Verdict.Code != p.code || r.Verdict.Text != p.verdict || listOf(story) != p.list {
					t.Fatalf("%s: %s, for the customer %q:\n%s", when, r.Verdict.Code, listOf(story), r.Text)
				}
				if _, open := Seal(story); (open != "") != (p.code == Owing || p.code == PaidTwice || p.code == MaybePaidTwice || p.code == Overpaid) {
					t.Errorf("open: %q", open)
				}
				s.now = s.now.AddDate(2, 0, 0)
				if _, err := s.db.Retention.Prune(t.Context(), retain.Pruning{Seal: Seal, TrustClock: true}); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

func TestRefundMadeElsewhereHasOneLine(t *testing.T) {
	s := newShopAtNoon(t)
	moneyPlays[0].play(s)
	text := Of(s.story(theOrder)).Text
	if strings.Count(text, " money ") != 1 || !strings.Contains(text, ` money "refund" origin="outside" way="gateway" amount="300.00" state="done" counts=true reference="re_1" pays=""`+"\n") {
		t.Error(text)
	}
}

func TestEchoesAndCarriedRowsChangeNoByte(t *testing.T) {
	carry := func(s *testShop, seq int, kind, amount string) {
		s.by(`INSERT INTO movements (seq, order_id, payment, kind, teller, source, way, state, amount, currency, wire_key, gateway_id, own_id, pays, line_items, sent_seq, keyless, carried, at, known_at)
			VALUES ($1, 'ORD-1', '', $2, 'shop', 'vendor', '', 'reported', $3, '', '', '', '', '', '', 0, 0, 1, 0, $4)`, seq, kind, amount, s.now.UnixMilli())
	}
	for name, c := range map[string]struct{ before, after func(s *testShop) }{
		"echoes of a refused order's refund": {func(s *testShop) { s.real(); s.refund(theOrder); s.pay("re_1") }, func(s *testShop) {
			s.atGateway("re_1", "2154", book.Done)
			s.atShop("7", "2154")
			s.report(book.Report{Ends: book.Cancelled})
		}},
		"a shop's sum, and then its refund by id": {(*testShop).delivered, func(s *testShop) { carry(s, 1, "sum", "120"); s.atShop("7", "120") }},
		"a sum above the order":                   {(*testShop).delivered, func(s *testShop) { carry(s, 1, "sum", "3000") }},
		"a cancellation": {(*testShop).delivered, func(s *testShop) {
			s.do(func(tx *outbox.Tx) error {
				return shop.In(tx).Remark(theOrder, book.Remark{Says: book.Cancelled, Carried: true})
			})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShopAtNoon(t)
			c.before(s)
			want := Of(s.story(theOrder))
			c.after(s)
			if diff := cmp.Diff(want, Of(s.story(theOrder))); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestWholeRefundIsNoPartUnlessAnOlderReleaseFinishedIt(t *testing.T) {
	for _, way := range []book.Way{book.ByGateway, book.Simulated, book.ByCash} {
		t.Run(string(way), func(t *testing.T) {
			s := newShopAtNoon(t)
			says := func(want string) {
				t.Helper()
				got := Of(s.story(theOrder)).Verdict.Text
				if !strings.Contains(got, "2154.00 of 2154.00 MXN in "+want) {
					t.Errorf("want %q in %q", want, got)
				}
			}
			s.delivered()
			if way == book.ByGateway {
				s.real()
			}
			s.part("2154")
			says("1 refund, 0 done")
			switch way {
			case book.ByGateway:
				s.pay("re_1")
			case book.Simulated:
				s.local(outbox.LedgerPartRefund)
			default:
				s.act(shop.MoneyAction{Do: book.ActPaid, Return: "R-1", Way: way})
			}
			says("1 refund, 1 done")

			s.by(`UPDATE movements SET known_uptime = ''`)
			says("1 part refund, 1 done")
			s.atShop("7", "2154")
			says("1 part refund, 1 done")
		})
	}
}
