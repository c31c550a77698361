package app_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema/book"
	"comanda/store/lab/testrun"
)

const (
	refundAndRecord = "[refund]\npreset = 'woocommerce'\nwith = { record = 'woocommerce_payments' }\n" + atShop
	shopKeepsStock  = stockAt + atShop + releaseAt + atShop

	mugAtTill    = `{"id":"r1","sale":"shop/7","line_items":[{"sku":"MUG","quantity":"1"}],"restock":true,"total":"116.00"}`
	amountByHand = `{"amount":"116.00","api_refund":false}`
	// A record of one mug, as hasRefunds shows it.
	mugRecorded = "116.00 manual -1 -100.00 -16.00"
)

// hasRefunds compares the refunds of order 7 at the shop, oldest first: amount, who paid, and each line's quantity, net and tax.
func (s *stockShop) hasRefunds(want ...string) {
	s.Helper()
	var refunds []struct {
		Amount string
		Paid   bool `json:"refunded_payment"`
		Lines  []struct {
			Quantity int
			Total    string
			Taxes    []struct{ Total string }
		} `json:"line_items"`
	}
	if err := json.Unmarshal([]byte(s.shop.call("GET", "orders/7/refunds", "")), &refunds); err != nil {
		s.Fatal(err)
	}
	var got []string
	for _, r := range slices.Backward(refunds) {
		text := r.Amount + map[bool]string{true: " paid", false: " manual"}[r.Paid]
		for _, l := range r.Lines {
			text += fmt.Sprint(" ", l.Quantity, " ", l.Total)
			for _, tax := range l.Taxes {
				text += " " + tax.Total
			}
		}
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		s.Fatalf("the shop has the refunds %q, want %q\n%s", got, want, s.command("sql", "SELECT idempotency_key, status, detail FROM outbox"))
	}
}

// stands compares order 7 after the shop has told of it again. chores are the topics of its questions, and then the types of
// its unfinished tickets.
func (s *stockShop) stands(givenBack string, refunds int, chores ...string) book.Statement {
	s.Helper()
	time.Sleep(2 * time.Second)
	s.shop.call("PUT", "orders/7", fmt.Sprintf(`{"date_modified_gmt":%q}`, s.env.Now().UTC().Format("2006-01-02T15:04:05")))
	s.tell(s.shop, "shop", 7)
	var money book.Statement
	if err := json.Unmarshal([]byte(s.command("order", "money", "shop/7", "--json")), &money); err != nil {
		s.Fatal(err)
	}
	var got []string
	for _, q := range money.Questions {
		got = append(got, string(q.Topic))
	}
	open := s.command("sql", "SELECT 'open:' || effect_type FROM outbox WHERE status NOT IN ('done', 'discarded')")
	for _, word := range strings.Fields(open) {
		if effect, is := strings.CutPrefix(word, "open:"); is {
			got = append(got, effect)
		}
	}
	if money.GivenBack.String() != givenBack || len(money.Refunds) != refunds || !slices.Equal(got, chores) {
		s.Fatalf("want %s given back in %d refunds and the chores %q, got %q\n%s%s", givenBack, refunds, chores, got,
			s.command("order", "money", "shop/7"), s.command("sql", "SELECT idempotency_key, status, detail FROM outbox"))
	}
	for _, page := range []string{"/", "/attention", "/orders/shop%2F7", "/rail"} {
		s.ask("GET", here+page, "")
	}
	return money
}

func (s *stockShop) strike(refund int64) {
	s.Helper()
	s.do("order", "strike", "shop/7", fmt.Sprint(refund), "--id", fmt.Sprint("strike", refund), "--yes")
}

func inSoldShop(t *testing.T, settings string, test func(*stockShop)) {
	t.Helper()
	testrun.Slow(t, "runs a shop")
	inStockShop(t, settings, func(s *stockShop) {
		s.sell(s.shop, "shop", 7)
		test(s)
		if receipt := s.command("receipt", "shop/7"); strings.Contains(receipt, "contradiction") || strings.Contains(receipt, "not carried out") {
			s.Error(receipt)
		}
	})
}

// The buyer gets one mail, since no refund of 0 stands beside the record.
func TestCashAtTheTillIsRecordedAtTheShop(t *testing.T) {
	inSoldShop(t, refundAndRecord+shopKeepsStock, func(s *stockShop) {
		s.ask("POST", here+"/api/till/returns", mugAtTill)
		s.settle()
		s.hasRefunds(mugRecorded)
		s.hasStock(s.shop, 96)
		money := s.stands("116.00", 1)
		if r := money.Refunds[0]; r.Way != book.ByCash || len(r.Joined) > 0 || money.Articles[0].Back.String() != "1" {
			s.Errorf("the record is not the cash by its name: %+v, %+v", r, money.Articles)
		}
		s.says("recorded at the shop", "order", "money", "shop/7")

		s.shop.call("POST", "orders/7/refunds", `{"amount":"522.00","line_items":[{"id":1,"quantity":4,"refund_total":"400.00"}]}`)
		s.shop.call("PUT", "orders/7", `{"status":"refunded"}`)
		s.hasStock(s.shop, 100)
		if money := s.stands("638.00", 2); !money.Overpaid.IsZero() {
			s.Errorf("%s are overpaid after the shop's button has refunded the rest", money.Overpaid)
		}
	})
}

func TestEachWayBesideTheGatewayIsRecorded(t *testing.T) {
	inSoldShop(t, refundAndRecord+shopKeepsStock, func(s *stockShop) {
		s.command("targets", "pause", "refund")
		s.giveBack(7, "R1", "cash", true)
		s.do("order", "refund", "shop/7", "116.00", "--id", "R2", "--article", "MUG=1", "--restock", "--yes")
		s.do("order", "paid-back", "shop/7", "R2", "--way", "transfer", "--id", "T", "--yes")
		s.do("targets", "resume", "refund")
		s.do("order", "note-refund", "shop/7", "10.00", "--way", "cash", "--id", "N", "--yes")
		s.do("order", "note-refund", "shop/7", "20.00", "--way", "gateway", "--id", "G", "--yes")
		s.do("order", "refund", "shop/7", "116.00", "--id", "R3", "--article", "MUG=1", "--restock", "--yes")
		s.hasRefunds(mugRecorded, mugRecorded, "10.00 manual", "116.00 paid -1 -100.00 -16.00")
		s.hasStock(s.shop, 98)
		s.stands("378.00", 5)
	})
}

func TestARecordIsMadeOnce(t *testing.T) {
	for _, fate := range []string{"lose", "drop", "slow restart"} {
		t.Run(fate, func(t *testing.T) {
			inSoldShop(t, refundAndRecord+shopKeepsStock, func(s *stockShop) {
				s.giveBack(7, "R0", "cash", true) // a finished one, with which a lookup is tested
				time.Sleep(10 * time.Minute)
				fault, then, _ := strings.Cut(fate, " ")
				s.shop.failNext("record " + fault)
				s.giveBack(7, "R1", "cash", true)
				if then == "restart" {
					s.stop()
					s.serve(s.settings)
				}
				time.Sleep(10 * time.Minute)
				s.stands("232.00", 2)
				s.hasRefunds(mugRecorded, mugRecorded)
				s.hasStock(s.shop, 97)
			})
		})
	}
}

func TestARecordGoesToItsShopWhateverPaidTheOrder(t *testing.T) {
	const gateways = "[[refund]]\npreset = 'stripe'\n" + atOther + "[[refund]]\npreset = 'woocommerce'\n" + atShop
	for _, paidBy := range []string{"stripe", "bacs"} {
		t.Run(paidBy, func(t *testing.T) {
			testrun.Slow(t, "runs a shop")
			inStockShop(t, gateways, func(s *stockShop) {
				s.shop.call("PUT", "orders/7", fmt.Sprintf(`{"payment_method":%q,"transaction_id":"ch_7"}`, paidBy))
				s.sell(s.shop, "shop", 7)
				s.giveBack(7, "R1", "cash", true)
				s.hasRefunds(mugRecorded)
				s.stands("116.00", 1)
			})
		})
	}
}

func TestAPersonRecordsItFirst(t *testing.T) {
	for name, heard := range map[string]bool{"and comanda has heard": true, "and comanda has not heard": false} {
		t.Run(name, func(t *testing.T) {
			inSoldShop(t, refundAndRecord+shopKeepsStock, func(s *stockShop) {
				s.command("targets", "pause", "refund")
				s.giveBack(7, "R1", "cash", true)
				s.shop.call("POST", "orders/7/refunds", amountByHand)
				if heard {
					s.stands("116.00", 1)
				}
				s.do("targets", "resume", "refund")
				s.stands("116.00", 1)
				s.hasRefunds("116.00 manual", "0 manual -1 -0")
				s.hasStock(s.shop, 96)
			})
		})
	}
}

// The shop's own count shows that the record has restocked the mug, so nobody is asked and no release is sent.
func TestAPersonsRecordMayHaveRestocked(t *testing.T) {
	inSoldShop(t, refundAndRecord+shopKeepsStock, func(s *stockShop) {
		s.command("targets", "pause", "refund")
		s.giveBack(7, "R1", "cash", true)
		s.shop.call("POST", "orders/7/refunds", `{"amount":"116.00","api_refund":false,"line_items":[{"id":1,"quantity":1,"refund_total":"100.00"}]}`)
		s.do("targets", "resume", "refund")
		s.stands("116.00", 1)
		s.hasStock(s.shop, 96)
	})
}

func TestCashThatDidNotGoBack(t *testing.T) {
	t.Run("before its record", func(t *testing.T) {
		inSoldShop(t, refundAndRecord, func(s *stockShop) {
			s.command("targets", "pause", "refund")
			s.giveBack(7, "R1", "cash", false)
			s.strike(s.stands("116.00", 1, "part_refund.record").Refunds[0].ID)
			s.do("targets", "resume", "refund")
			s.stands("0.00", 1, "rest")
			s.hasRefunds()
		})
	})
	t.Run("while its record is in doubt", func(t *testing.T) {
		inSoldShop(t, refundAndRecord, func(s *stockShop) {
			s.giveBack(7, "R0", "cash", false)
			time.Sleep(10 * time.Minute)
			s.shop.failNext("record drop")
			s.giveBack(7, "R1", "cash", false)
			s.strike(s.stands("232.00", 2, "part_refund.record").Refunds[1].ID)
			time.Sleep(10 * time.Minute)
			s.stands("116.00", 2, "rest")
			s.hasRefunds(mugRecorded)
		})
	})
	t.Run("after its record", func(t *testing.T) {
		inSoldShop(t, refundAndRecord, func(s *stockShop) {
			s.giveBack(7, "R1", "cash", false)
			s.strike(s.stands("116.00", 1).Refunds[0].ID)
			s.stands("0.00", 1, "rest", "unrecord")
			s.shop.deleteRefunds()
			s.stands("0.00", 1, "rest")
		})
	})
}

func TestUnderAReleasedPresetAPersonIsAsked(t *testing.T) {
	for name, source := range map[string]string{"a shop that copies": "", "a shop that copies nothing": "copies-nothing = true\n"} {
		t.Run(name, func(t *testing.T) {
			inSoldShop(t, source+refundByLine+shopKeepsStock, func(s *stockShop) {
				s.ask("POST", here+"/api/till/returns", mugAtTill)
				s.stands("116.00", 1, "record")
				s.hasRefunds("0 manual -1 -0")
				s.shop.call("POST", "orders/7/refunds", amountByHand)
				s.stands("116.00", 1)
				s.hasStock(s.shop, 96)
			})
		})
	}
}

func TestTheTillGivesBackMoreWhileAPersonIsAskedToRecord(t *testing.T) {
	inSoldShop(t, refundByLine+shopKeepsStock, func(s *stockShop) {
		s.ask("POST", here+"/api/till/returns", mugAtTill)
		s.stands("116.00", 1, "record")
		s.ask("POST", here+"/api/till/returns", strings.Replace(mugAtTill, "r1", "r2", 1))
		s.stands("232.00", 2, "record", "record")
	})
}

func TestARecordThatNoNoteStandsForIsNotSent(t *testing.T) {
	inSoldShop(t, refundAndRecord, func(s *stockShop) {
		s.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('shop/7', 'part_refund.record',
			'{"amount":116.00,"currency":"MXN","record":"hand-1","refs":{"gateway":"(shop) shop"}}', 'part_refund.record:part_refund:shop/7:R1')`)
		time.Sleep(time.Minute)
		s.stands("0.00", 0, "part_refund.record")
		s.hasRefunds()
	})
}
