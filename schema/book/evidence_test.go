package book

import (
	"slices"
	"testing"
	"time"

	"comanda/schema/money"
)

const day = 24 * time.Hour

// timed gives the rows of a story their uptimes, and puts the box's wall clock two minutes ahead.
func timed(steps ...step) []step {
	stamp := func(s *scene) {
		const off = 2 * 60 * 1000
		for i := range s.Movements {
			m := &s.Movements[i]
			if m.Known.Boot == "" {
				m.Known = Uptime{Boot: "first", MS: m.KnownAt}
			}
			m.KnownAt += off
			if m.SentAt != 0 {
				m.Sent = Uptime{Boot: "first", MS: m.SentAt}
				m.SentAt += off
			}
		}
	}
	return append(append([]step{hours(48)}, steps...), stamp)
}

func afterReboot(do step) step {
	return changed(do, func(m *Movement) { m.Known = Uptime{Boot: "second", MS: 1} })
}

// vendorSays adds a date of a response about the return "a", by a clock that is off by so much.
func vendorSays(clock Teller, kind DateKind, off time.Duration) step {
	return func(s *scene) {
		s.seq -= 10 // it belongs to the step before
		now := Uptime{Boot: "first", MS: s.now()}
		s.Dates = append(s.Dates, VendorDate{Return: "a", Kind: kind, Clock: clock, Date: s.now() + off.Milliseconds(), Receipt: "re_a", Known: now})
	}
}

func paidOut(id, sum string) step {
	return move(Movement{Teller: Shop, Way: ByGateway, State: Done, Amount: sum, OwnID: id})
}

func TestDatesAreComparedWithinOneClock(t *testing.T) {
	const quiet, warned = "back 320, left 680", "back 320, left 680, twice?"
	const counted, doubtedCopy = "back 300, left 700", "back 300, left 700, twice?"
	ours := sent("a", "300")
	dated := vendorSays(Gateway, DateOfRefund, 0)
	header := func(off time.Duration) step { return vendorSays(Gateway, DateOfResponse, off) }
	read := func(off time.Duration) step { return vendorSays(Shop, DateOfRecords, off) }
	dashboard := outside("x", "20", Done)
	copied := record("51", "300")
	tell(t, []story{
		{"the gateway dates both", timed(ours, dated, hours(1), fresh(dashboard)), quiet},
		{"in one second", timed(ours, dated, aged(time.Second, dashboard)), warned},
		{"nothing dates ours", timed(ours, hours(1), fresh(dashboard)), warned},
		{"a header does", timed(ours, header(0), hours(1), fresh(dashboard)), quiet},
		{"its own date beats a header", timed(ours, dated, header(day), hours(1), fresh(dashboard)), quiet},
		{"a slow header hides no race", timed(ours, header(-day), aged(time.Second, dashboard)), warned},
		{"nor one that is reported a day late", timed(ours, header(-day), hours(25), aged(25*time.Hour+2*time.Second, dashboard)), warned},
		{"nor at the shop", timed(read(-10*time.Minute), ours, dated, hours(1), aged(time.Hour+30*time.Second, paidOut("52", "20"))), warned},
		{"a later record that is reported late", timed(read(0), ours, dated, hours(1), aged(55*time.Minute, paidOut("52", "20"))), quiet},
		{"a shop's later payout beside another send in doubt", timed(read(0), ours, dated, part("b", "20"), send("b"), hours(1), original(fresh(paidOut("52", "20")))),
			"back 320, owed 20, left 660"},
		{"its record may be of earlier cash", timed(read(0), ours, dated, part("b", "20"), send("b"), hours(1), original(fresh(record("52", "20")))),
			"back 320, reported 20, owed 20, left 660, twice?"},
		{"an early date of ours hides no race", timed(ours, vendorSays(Gateway, DateOfRefund, -day), aged(time.Second, dashboard)), warned},
		{"a refund while our answer was lost", timed(part("a", "300"), send("a"), dated, hours(2), answer("a", "re_a", Done), aged(time.Hour, dashboard)), warned},
		{"no duration across a reboot", timed(part("a", "300"), send("a"), dated, hours(2), afterReboot(answer("a", "re_a", Done)), aged(time.Hour, dashboard)), warned},
		{"a slow shop dates both", timed(ours, aged(3*time.Hour, paidOut("re_a", "300")), hours(1), aged(3*time.Hour, paidOut("52", "20"))), quiet},
		{"a fast shop's date is not set against the gateway's", timed(ours, dated, aged(-time.Hour, paidOut("52", "20"))), warned},
		{"a late copy does not date a refund", timed(read(0), ours, dated, dashboard, hours(1), fresh(copyOf("x", record("52", "20")))), warned},

		{"a slow shop's copy", timed(read(-2*time.Minute), ours, dated, aged(2*time.Minute, copied)), counted},
		{"made and reported late", timed(read(-7*time.Minute), ours, dated, hours(1), aged(64*time.Minute, copied)), counted},
		{"old cash behind a slow proxy, after a reboot", timed(read(-30*time.Hour), ours, dated, afterReboot(aged(6*time.Hour, copied))), doubtedCopy},
		{"a fast gateway, and a read that has failed", timed(vendorSays(Shop, DateOfEarlier, 0), ours, vendorSays(Gateway, DateOfRefund, 40*time.Second), fresh(copied)), counted},
		{"without a header it is a doubt, and counts once", timed(ours, dated, aged(2*time.Minute, copied)), doubtedCopy},
		{"cash of two days before is no copy", timed(ours, dated, aged(47*time.Hour, copied)), "back 600, reported 300, left 400, twice?"},
		{"cash between two sends", timed(read(0), part("a", "300"), send("a"), hours(1), answer("a", "re_a", Done), dated, aged(30*time.Minute, copied)), doubtedCopy},
		{"a copy behind a fast proxy", timed(read(day), ours, dated, fresh(copied)), counted},
		{"a fast shop's cash from before the send", timed(read(time.Hour), ours, dated, aged(10*time.Second-time.Hour, copied)), doubtedCopy},
		{"a slow shop's copy of an outside refund", timed(fresh(outside("x", "300", Done)), aged(2*time.Minute, copied)), counted},
		{"an hour slow, as its header shows", timed(read(-time.Hour), header(0), fresh(outside("x", "300", Done)), aged(time.Hour, copied)), counted},
		{"cash of ten minutes before it", timed(read(0), header(0), fresh(outside("x", "300", Done)), aged(10*time.Minute, copied)), "back 600, reported 300, left 400"},
	})
}

// The record arrives after the failure in each story, so only its date can tell a copy from cash.
func TestRecordBesideAFailureAllowsForTheShopsClock(t *testing.T) {
	const cash, copied = "back 300, reported 300, owed 300, left 400, instead?", "owed 300, left 700, instead?"
	ours := sent("a", "300")
	dated := vendorSays(Gateway, DateOfRefund, 0)
	failed := answer("a", "re_a", Failed)
	read := func(off time.Duration) step { return vendorSays(Shop, DateOfRecords, off) }
	olderBy := func(age time.Duration) step { return aged(age, record("51", "300")) }
	tell(t, []story{
		{"cash at a slow shop", timed(ours, dated, hours(8), failed, olderBy(time.Minute)), cash},
		{"cash by a fast gateway's clock", timed(ours, vendorSays(Gateway, DateOfRefund, time.Minute), hours(8), failed, olderBy(0)), cash},
		{"cash at a shop whose header is as slow", timed(read(-time.Hour), ours, dated, hours(8), failed, olderBy(time.Hour)), cash},
		{"cash behind a fast proxy", timed(read(day), ours, dated, hours(8), failed, olderBy(time.Minute)), cash},
		{"cash behind a slightly fast proxy", timed(read(10*time.Minute), ours, dated, hours(8), failed, olderBy(0)), cash},
		{"a late copy", timed(ours, dated, hours(8), failed, olderBy(7*time.Hour)), copied},
		{"a copy behind a slow proxy", timed(read(-day), ours, dated, hours(8), failed, hours(24), olderBy(31*time.Hour)), copied},
		{"a copy just before the failure, by the shop's header", timed(read(0), ours, dated, hours(8), failed, olderBy(time.Minute)), copied},
		{"the copy of a refund that failed soon", timed(ours, dated, minutes(4), failed, olderBy(4*time.Minute)), copied},
	})
}

func TestLateEchoOfAWonDisputeIsNoLoss(t *testing.T) {
	dispute := Movement{Kind: Chargeback, Teller: Gateway, State: Done, Amount: "400", GatewayID: "dp", OwnID: "dp"}
	won := dispute
	won.State = Failed
	echo := move(Movement{Kind: Chargeback, Teller: Shop, State: Done, Amount: "1000", OwnID: "hold"})
	tell(t, []story{
		{"dated just before the win", timed(fresh(move(dispute)), minutes(20), move(won), aged(5*time.Minute, echo)), "left 1000"},
	})
}

func minutes(n int64) step { return func(s *scene) { s.seq += n * 600 } }

func TestARefundIsNotComparedWithItself(t *testing.T) {
	answered := func(s *scene) { s.ticket("a").Unknown = false }
	settled := byHand("a", "300", ByGateway, "")
	wentThrough := changed(settled, func(m *Movement) { m.Key = "ka" })
	tell(t, []story{
		{"ours was refused", timed(part("a", "300"), send("a"), answered, settled, outside("x", "300", Done)), "back 300, left 700"},
		{"nor is a further refund set against it", timed(part("a", "300"), send("a"), answered, settled, outside("x", "20", Done)), "back 320, left 680"},
		{"a gateway without keys", timed(part("a", "300"), send("a"), answered, wentThrough, changed(outside("x", "300", Done), func(m *Movement) { m.Keyless = true })), "back 300, left 700"},
		{"ours went through", timed(part("a", "300"), send("a"), answered, wentThrough, outside("x", "300", Done)), "back 300, left 700, twice?"},
	})
}

func one(sku string) []Line { return []Line{{SKU: sku, Quantity: amount("1")}} }

func naming(sku string, do step) step { return changed(do, func(m *Movement) { m.Lines = one(sku) }) }

func TestArticlesAreEvidence(t *testing.T) {
	sold := func(s *scene) {
		s.Order.Lines = append(one("COFFEE"), Line{SKU: "TEA", Quantity: amount("9")})
		s.Order.LineTotals = map[string]money.Amount{"COFFEE": amount("100"), "TEA": amount("900")}
	}
	ofCoffee := func(s *scene) { s.Returns[0].Lines = one("COFFEE") }
	inCash := func(sum string, then ...step) []step {
		return timed(append([]step{sold, part("a", sum), ofCoffee, byHand("a", sum, ByCash, "")}, then...)...)
	}
	byUs := func(then ...step) []step { return timed(append([]step{sold, sent("a", "100"), ofCoffee}, then...)...) }
	onCoffee := func(sum string, do step) step {
		return changed(do, func(m *Movement) { m.LineAmounts = []LineAmount{{SKU: "COFFEE", Amount: amount(sum)}} })
	}
	coffee := naming("COFFEE", paidOut("51", "100"))
	tell(t, []story{
		{"cash, and then the shop's button", inCash("100", coffee), "back 200, left 800, twice?"},
		{"that button twice", timed(sold, coffee, naming("COFFEE", paidOut("52", "100"))), "back 200, left 800, twice?"},
		{"a note swallows neither", timed(sold, coffee, naming("COFFEE", paidOut("52", "100")), note("100", ByGateway, "")), "back 200, left 800, twice?"},
		{"one warning, not two", byUs(coffee), "back 200, left 800, twice?"},
		{"two parts within the price", inCash("40", naming("COFFEE", paidOut("51", "60"))), "back 100, left 900"},
		{"its line again, without a piece", inCash("100", onCoffee("100", paidOut("51", "100"))), "back 200, left 800, twice?"},
		{"the second part with shipping", inCash("50", onCoffee("50", naming("COFFEE", paidOut("51", "80")))), "back 130, left 870"},
		{"a restocking of 0", inCash("100", naming("COFFEE", record("51", "0"))), "back 100, left 900"},
		{"a line of no article", inCash("100", naming("GONE", paidOut("51", "100"))), "back 200, left 800"},
		{"a return that still waits", timed(sold, part("a", "100"), ofCoffee, coffee), "back 100, owed 100, left 800, instead?"},
		{"and may be paid by a refund without lines", timed(sold, part("a", "60"), ofCoffee, coffee, paidOut("52", "60")),
			"back 160, owed 60, left 780, twice?, instead?"},

		{"a record of tea is no copy", byUs(naming("TEA", record("51", "100"))), "back 200, reported 100, left 800"},
		{"nor if it closes the order", byUs(naming("TEA", record("51", "1000"))), "back 1100, reported 1000, stopped, overpaid?"},
		{"one of the coffee is", byUs(naming("COFFEE", record("51", "100"))), "back 100, left 900"},
		{"and one of no article", byUs(naming("GONE", record("51", "100"))), "back 100, left 900"},
		{"and a legacy one", []step{sold, sent("a", "100"), ofCoffee, naming("TEA", record("51", "100"))}, "back 100, left 900"},
	})

	q := play(inCash("100", naming("COFFEE", paidOut("51", "130")))...).Questions[0]
	if q.Maybe || q.SKU != "COFFEE" || q.Amount.String() != "100" {
		t.Errorf("with shipping on top, the coffee's 100 are surely too much: %+v", q)
	}
	noPrices := func(s *scene) { s.Order.LineTotals = nil }
	q = play(inCash("100", coffee, noPrices)...).Questions[0]
	if !q.Maybe {
		t.Errorf("without prices they may be two parts: %+v", q)
	}
}

func TestStaleSumAfterTwoFailuresAddsNothing(t *testing.T) {
	for last, want := range map[string]string{"500": "100", "900": "100", "450": "450"} {
		s := play(timed(sent("a", "300"), total("300"), sent("b", "500"), total("800"), sent("c", "100"),
			answer("a", "re_a", Failed), answer("b", "re_b", Failed), total("100"), total(last))...)
		if s.GivenBack.String() != want {
			t.Errorf("after the sum %s: %s, want %s back", last, brief(s), want)
		}
	}
}

func TestLateSumOfFailedRefundsIsADoubtAndNoMoney(t *testing.T) {
	fails := func(id, sum string) step { return outside(id, sum, Failed) }
	oursFails := func(key string) step { return answer(key, "re_"+key, Failed) }
	tell(t, []story{
		{"two refunds at the dashboard, of which the shop had told one", timed(part("a", "100"), total("100"), outside("x", "100", Done), outside("y", "900", Pending),
			fails("y", "900"), fails("x", "100"), total("1000"), total("0"), total("900")), "owed 100, left 900, doubt 1000, instead?, failed?, failed?"},
		{"two of ours, of which the shop had told the second", timed(sent("a", "300"), sent("b", "700"), total("700"),
			oursFails("b"), oursFails("a"), total("1000"), total("0"), total("700")), "owed 1000, doubt 1000, instead?, instead?"},
		{"ours beside refunds at the dashboard", timed(sent("a", "300"), total("300"), sent("b", "300"), total("600"), outside("x", "200", Done), outside("y", "200", Done),
			oursFails("a"), total("300"), fails("x", "200"), oursFails("b"), total("800"), total("500")), "back 200, owed 600, left 200, doubt 600, instead?, instead?, failed?"},
		{"earlier cash stays", timed(total("50"), sent("a", "300"), total("350"), outside("x", "200", Done), oursFails("a"), total("250"), total("550")),
			"back 250, reported 50, owed 300, left 450, doubt 300, instead?"},
		{"cash at a shop that has copied nothing", timed(sent("a", "300"), oursFails("a"), total("300")), "back 300, reported 300, owed 300, left 400, instead?"},
		{"cash beside a refund from after the failure", timed(sent("a", "300"), total("300"), oursFails("a"), total("0"), outside("x", "200", Done), total("200"), total("500")),
			"back 500, reported 300, owed 300, left 200, instead?"},
	})
}

// The 300 that failed at the dashboard were then paid in cash, or the webhook with 400 is late. Nothing tells which.
func TestLateSumHoldsARefundThatNeedsItsMoney(t *testing.T) {
	before := []step{outside("w", "100", Done), total("100"), outside("x", "300", Pending), outside("x", "300", Failed), hours(72), total("400")}
	for amount, isHeld := range map[string]bool{"600": false, "601": true} {
		s := play(timed(append(before, part("b", amount))...)...)
		q := s.Gate("b")
		if s.GivenBack.String() != "100" || (q != nil) != isHeld || (isHeld && q.Topic != AskDoubt) {
			t.Errorf("a refund of %s has %s, and the question %+v", amount, brief(s), q)
		}
	}
}

func TestSumThatIsDatedAfterAFallIsNotStale(t *testing.T) {
	s := play(timed(sent("a", "300"), total("300"), sent("b", "500"), total("800"),
		answer("a", "re_a", Failed), answer("b", "re_b", Failed), fresh(total("0")), hours(72), fresh(total("500")))...)
	if s.GivenBack.String() != "500" {
		t.Errorf("%s, want the cash of 500 back", brief(s))
	}
}

func TestWarningStaysWhenItsRecordGetsAName(t *testing.T) {
	older := aged(5*time.Minute, record("71", "150"))
	s := play(timed(part("b", "150"), send("b"), hours(1), sent("a", "150"), vendorSays(Gateway, DateOfRefund, 0), older, copyOf("x", older))...)
	if len(s.Questions) != 1 || s.Questions[0].Topic != AskTwice {
		t.Errorf("beside a send in doubt: %s, want a warning", brief(s))
	}
}

func TestYesToASumGoesToTheRecordsOfItsArticle(t *testing.T) {
	forCoffee := func(s *scene) {
		s.Order.Lines = append(one("COFFEE"), one("TEA")...)
		s.Returns[0].Lines = one("COFFEE")
	}
	yesToSum := func(s *scene) {
		s.Remarks = append(s.Remarks, Remark{Seq: s.seq, Says: Pays, Return: "a", Refund: s.Movements[0].Seq})
	}
	s := play(timed(part("a", "300"), forCoffee, total("300"), yesToSum, record("71", "150"), record("72", "150"), naming("TEA", record("73", "300")))...)
	var paying []string
	for _, refund := range s.Refunds {
		if len(refund.Pays) > 0 {
			paying = append(paying, refund.Reference)
		}
	}
	if !slices.Equal(paying, []string{"71", "72"}) {
		t.Errorf("the records %q pay for the coffee", paying)
	}
}
