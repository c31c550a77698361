package book

import (
	"strings"
	"testing"
	"time"
)

type story struct {
	name  string
	steps []step
	want  string
}

func tell(t *testing.T, stories []story) {
	t.Helper()
	for _, s := range stories {
		got := brief(play(s.steps...))
		if got != s.want {
			t.Errorf("%s:\n got %s\nwant %s", s.name, got, s.want)
		}
	}
}

func TestNoGuessPassesTheGate(t *testing.T) {
	const parked = "back 300, owed 300, left 400, instead?"
	noToFirst := say(Remark{Says: NotInstead, Return: "a", Word: string(AskInstead), Refund: 20})
	noToBoth := say(Remark{Says: NotInstead, Return: "a", Word: string(AskInstead), Refund: 20, Names: []string{"30"}})
	tell(t, []story{
		{"cash that is taken for an echo", []step{sent("a", "300"), part("b", "300"), fresh(record("51", "300"))}, parked},
		{"an echo with a name", []step{sent("a", "300"), part("b", "300"), copyOf("re_a", record("51", "300"))}, "back 300, owed 300, left 400"},
		{"an echo before the second part", []step{sent("a", "300"), record("51", "300"), part("b", "300")}, "back 300, owed 300, left 400"},
		{"cash that is joined with other cash", []step{part("a", "300"), part("b", "300"), byHand("a", "300", ByCash, ""), record("51", "300")}, parked},
		{"a sum that falls and rises", []step{total("300"), part("a", "300"), total("0"), total("300")}, "back 300, reported 300, owed 300, left 400, instead?"},
		{"an older release's yes after a fall keeps its sums", []step{total("200"), part("a", "200"), total("0"), total("300"), yes("a")}, "back 400, reported 400, left 600"},
		{"a sum that only falls", []step{total("300"), part("a", "300"), total("0")}, "back 300, reported 300, owed 300, left 400"},
		{"a no answers only what was shown", []step{part("a", "300"), record("51", "100"), record("52", "200"), noToFirst}, "back 300, reported 300, owed 300, left 400, instead?"},
		{"a no to all that was shown", []step{part("a", "300"), record("51", "100"), record("52", "200"), noToBoth}, "back 300, reported 300, owed 300, left 400"},
		{"a yes on a rise stays when the shop names its record", []step{part("a", "300"), total("300"), yes("a"), record("51", "300")}, "back 300, reported 300, left 700"},
		{"a yes on a copy makes it money of its own", []step{sent("a", "300"), part("b", "300"), record("51", "300"), yes("b")}, "back 600, reported 300, left 400"},
		{"cash for the whole order is no copy of a refund that had failed", []step{sent("a", "1000"), copyOf("re_a", record("51", "1000")), answer("a", "re_a", Failed),
			fresh(record("52", "1000"))}, "back 1000, reported 1000, owed 1000, stopped, instead?"},
		{"cash is no copy of a refund whose amount is in doubt", []step{part("a", "300"), answer("a", "re_a", Done), outside("re_a", "900", Done), record("51", "300")},
			"back 600, reported 300, left 400, twice?, flawed?"},
		{"a yes is not about a refund that had failed", []step{part("a", "300"), outside("x", "300", Done), record("51", "300"), outside("x", "300", Failed),
			say(Remark{Says: Pays, Return: "a", Refund: 30}), status("a", "done")}, "back 300, reported 300, left 700, failed?"},
		{"nor is a note, although the copy of that refund is taken for it", []step{part("a", "300"), outside("x", "300", Done), record("51", "300"), outside("x", "300", Failed),
			changed(record("51", "300"), func(m *Movement) { m.State = Done }), byHand("a", "300", ByGateway, "")}, "back 300, left 700, failed?"},
	})
}

// These rows have no uptime, so they are read as legacy ones. evidence_test.go has the others.
func TestASecondPaymentIsTold(t *testing.T) {
	const year = 365 * 24 * time.Hour
	ours := func(then ...step) []step { return append([]step{hours(1), sent("a", "300"), hours(1)}, then...) }
	underDoubt := func(then step) []step { return []step{hours(1), doubted(sent("a", "300")), hours(1), doubted(then)} }
	cash, dashboard := record("51", "300"), outside("x", "300", Done)
	withOurKey := move(Movement{Teller: Shop, State: Reported, Amount: "300", OwnID: "50", Key: "ka", Pays: "a"})
	tell(t, []story{
		{"the race in one second", []step{sent("a", "300"), aged(1200*time.Millisecond, dashboard)}, "back 600, left 400, twice?"},
		{"a gateway's refund after our answer", ours(fresh(dashboard)), "back 600, left 400"},
		{"one without a date", ours(dashboard), "back 600, left 400, twice?"},
		{"one from the future", ours(aged(-year, dashboard)), "back 600, left 400, twice?"},
		{"one under a doubted clock", underDoubt(fresh(dashboard)), "back 600, left 400, twice?"},
		{"a record from just before the send", ours(aged(time.Hour+20*time.Second, cash)), "back 300, left 700, twice?"},
		{"one from clearly before it", ours(aged(90*time.Minute, cash)), "back 600, reported 300, left 400, twice?"},
		{"one from after it", ours(fresh(cash)), "back 300, left 700"},
		{"one from the future", ours(aged(-year, cash)), "back 300, left 700"},
		{"one without a date", ours(cash), "back 300, left 700"},
		{"a doubted clock keeps no record apart", underDoubt(aged(90*time.Minute, cash)), "back 300, left 700, twice?"},
		{"nor does a shop's date clear one then", underDoubt(aged(-year, record("51", "200"))), "back 500, reported 200, left 500, twice?"},
		{"a source that copies nothing, whatever its date", ours(original(fresh(cash))), "back 600, reported 300, left 400, twice?"},
		{"a record that may be the echo of another send in doubt", []step{hours(1), sent("a", "300"), part("b", "300"), send("b"), hours(1), aged(90*time.Minute, cash)},
			"back 600, reported 300, owed 300, left 100, twice?"},
		{"nor is a shop's payout without an id", []step{hours(1), sent("a", "300"), part("b", "300"), send("b"), hours(1),
			changed(aged(90*time.Minute, cash), func(m *Movement) { m.State = Done })}, "back 600, owed 300, left 100, twice?"},
		{"both echoes of another send in doubt", []step{part("b", "300"), sent("a", "300"), send("b"), record("51", "300"), dashboard}, "back 600, owed 300, left 100"},
		{"a copy's date does not clear a refund that has none", ours(dashboard, copyOf("x", fresh(cash))), "back 600, left 400, twice?"},
		{"nor does the date of a refund that is only taken for ours", []step{hours(1), part("a", "300"), doubted(answer("a", "51", Done)),
			doubted(aged(5*time.Minute, dashboard)), doubted(aged(time.Second, outside("y", "300", Done)))}, "back 600, left 400, twice?"},
		{"a failure that is only guessed hides no second payment", []step{hours(1), part("a", "300"), answer("a", "71", Done), dashboard, aged(time.Hour, record("52", "200")),
			outside("x", "300", Failed)}, "back 200, reported 200, owed 300, left 500, twice?, rest?"},
		{"a failed refund may be the one that the shop made for us", []step{part("a", "300"), answer("a", "71", Done), dashboard, outside("x", "300", Failed),
			part("b", "300"), answer("b", "72", Done), outside("y", "300", Done), outside("z", "300", Done)}, "back 600, left 400, twice?, failed?"},
		{"a closed notice covers no later record", ours(outside("x", "150", Done), say(Remark{Says: Seen, Word: "twice:maybe:72042"}), aged(90*time.Minute, record("51", "150"))),
			"back 450, left 550, twice?"},
		{"but its own refund", ours(outside("x", "150", Done), say(Remark{Says: Seen, Word: "twice:maybe:72042"})), "back 450, left 550"},
		{"a record with our key is no answer", []step{part("a", "300"), send("a"), withOurKey, fresh(dashboard), answer("a", "re_a", Done)}, "back 600, left 400, twice?"},
	})
}

func TestWhichReportsAreOne(t *testing.T) {
	payout := move(Movement{Teller: Shop, Way: ByGateway, State: Done, Amount: "300", OwnID: "52"})
	dispute := move(Movement{Kind: Chargeback, Teller: Gateway, State: Pending, Amount: "1000", GatewayID: "du"})
	tell(t, []story{
		{"a closing record", []step{sent("a", "300"), record("51", "300"), sent("b", "200"), record("52", "700")}, "back 1000, reported 500, stopped"},
		{"a closing record after a sum that holds it", []step{sent("a", "300"), total("1000"), record("51", "1000")}, "back 1000, reported 700, stopped"},
		{"a closing record holds the copy of a failed refund", []step{outside("x", "300", Done), fresh(record("51", "300")), outside("x", "300", Failed),
			hours(1), fresh(outside("y", "300", Done)), outside("z", "400", Done), record("52", "700")}, "back 700, left 300, failed?"},
		{"a closing record that is the copy of the last refund", []step{sent("a", "500"), record("51", "500"), answer("a", "re_a", Failed),
			outside("x", "500", Done), record("52", "500")}, "back 500, owed 500, instead?"},
		{"a record with a gateway's id is no cash", []step{note("300", ByCash, ""), copyOf("re_1", record("51", "300"))}, "back 600, left 400"},
		{"nor the note of another id", []step{note("300", ByGateway, "re_2"), copyOf("re_1", record("51", "300"))}, "back 600, left 400"},
		{"a yes does not part a refund from its note", []step{part("a", "300"), note("300", ByGateway, ""), outside("x", "300", Done), yes("a")}, "back 300, left 700"},
		{"a sum holds a failed refund that the shop has recorded", []step{outside("x", "300", Done), record("51", "300"), outside("x", "300", Failed), total("300")},
			"left 1000, failed?"},
		{"also if that record is taken for a later refund", []step{outside("x", "300", Done), record("51", "300"), outside("x", "300", Failed), outside("y", "300", Done),
			total("600")}, "back 300, left 700, failed?"},
		{"and if a stale sum follows", []step{outside("x", "500", Done), outside("y", "300", Done), record("51", "500"), total("800"), outside("x", "500", Failed), total("500")},
			"back 300, left 700, failed?"},
		{"an old sum that comes again after a failure", []step{outside("x", "300", Done), total("300"), outside("x", "300", Failed), total("0"), total("300")},
			"left 1000, failed?"},
		{"a new one after a fall", []step{outside("x", "300", Done), total("300"), outside("x", "300", Failed), total("0"), total("400")},
			"back 400, reported 400, left 600, failed?"},
		{"a yes on a rise does not lower the sum", []step{part("a", "300"), outside("x", "300", Done), total("300"), total("600"), yes("a")}, "back 600, reported 300, left 400"},
		{"a payout leaves the standing refund to a record from after the failure", []step{outside("x", "300", Done), payout, outside("x", "300", Failed),
			outside("y", "300", Done), record("53", "300")}, "back 300, left 700, failed?"},
		{"two lists of one second", []step{record("51", "300"), say(Remark{Says: Listed, Names: []string{"51"}, At: 1000}), say(Remark{Says: Listed, At: 5000}),
			say(Remark{Says: Listed, Names: []string{"51"}, At: 5000})}, "back 300, reported 300, left 700, missing?"},
		{"a note is one refund at most", []step{note("300", ByGateway, ""), copyOf("re_1", changed(payout, func(m *Movement) { m.OwnID = "51" })), outside("re_2", "300", Done)},
			"back 600, left 400"},
		{"a shop's payout leaves the older refund to the older record", []step{hours(1), fresh(outside("x", "300", Done)), fresh(record("51", "300")),
			hours(1), fresh(outside("y", "300", Done)), fresh(payout)}, "back 600, left 400"},
		{"a failure is told though nothing is left to pay with", []step{part("a", "300"), outside("x", "300", Done), yes("a"), outside("x", "300", Failed), dispute},
			"under way 1000, stopped, dispute?, failed?"},
	})
}

func TestLinesStopByTheCertainReading(t *testing.T) {
	for name, c := range map[string]struct {
		steps  []step
		leaves bool
	}{
		"the copy of half may be the other half": {[]step{sent("a", "500"), record("51", "500")}, false},
		"a copy with a name is not":              {[]step{sent("a", "500"), copyOf("re_a", record("51", "500"))}, true},
		"the copy of less than half":             {[]step{sent("a", "300"), record("51", "300")}, true},
		"cash for a return is not ours":          {[]step{part("a", "1000"), byHand("a", "1000", ByCash, "")}, false},
		"nor is the echo of a send in doubt":     {[]step{part("a", "1000"), send("a"), record("51", "1000")}, false},
		"ours through a shop may have failed":    {[]step{part("a", "1000"), answer("a", "51", Done), outside("x", "1000", Failed), outside("y", "1000", Done)}, false},
		"a person lets it go":                    {[]step{sent("a", "500"), record("51", "500"), say(Remark{Says: NotInstead, Return: "line"})}, true},
	} {
		why := play(c.steps...).GateGoods(LineOut, "line", "MUG", 1)
		if (why == "") != c.leaves {
			t.Errorf("%s: %q", name, why)
		}
	}
}

func TestAGuessedFailureIsToldAsAGuess(t *testing.T) {
	throughShop := func(then ...step) Question {
		steps := []step{part("a", "300"), answer("a", "51", Done), outside("re_1", "300", Done), outside("re_1", "300", Failed)}
		asked := play(append(steps, then...)...).Questions
		return asked[len(asked)-1]
	}
	dispute := move(Movement{Kind: Chargeback, Teller: Gateway, State: Pending, Amount: "1000", GatewayID: "du"})
	for topic, q := range map[Topic]Question{AskRest: throughShop(), AskFailed: throughShop(dispute)} {
		namesIt := len(q.News) == 1 && q.News[0].Refund == 30
		if q.Topic != topic || !q.Maybe || !namesIt || !strings.Contains(q.Text, "only may be") {
			t.Errorf("%s: %+v", topic, q)
		}
	}
	parted := throughShop(say(Remark{Says: Parted, Refund: 30}))
	if parted.Topic != AskFailed || parted.Maybe {
		t.Errorf("once the two are parted, ours stands: %+v", parted)
	}
	named := play(sent("a", "300"), answer("a", "re_a", Failed), status("a", "discarded")).Questions
	if len(named) != 1 || named[0].Maybe {
		t.Errorf("a failure under our own name is no guess: %+v", named)
	}
}

func TestNoticeShowsEachRefundThatItMayBeAbout(t *testing.T) {
	for want, steps := range map[string][]step{
		"re_3 re_1 re_2": {part("a", "300"), answer("a", "71", Done), outside("re_1", "300", Done),
			part("b", "300"), answer("b", "72", Done), outside("re_3", "300", Done), outside("re_2", "300", Done)},
		"re_1 51": {hours(1), sent("a", "300"), aged(time.Minute, record("51", "150")), outside("re_1", "150", Done)},
	} {
		s := play(steps...)
		var shown []string
		for _, q := range s.Questions {
			for _, news := range q.News {
				shown = append(shown, news.Reference)
			}
		}
		if got := strings.Join(shown, " "); got != want || len(s.Questions) != 1 {
			t.Errorf("%s shows %q, not %q", brief(s), got, want)
		}
	}
}

func TestSumsThatComeAgainAddNothing(t *testing.T) {
	tell(t, []story{{"after two failures", []step{sent("a", "600"), total("600"), outside("x", "300", Done), total("900"), answer("a", "re_a", Failed),
		total("300"), outside("x", "300", Failed), total("900"), total("300")}, "owed 600, left 400, instead?, failed?"}})
}

func TestNoteExplainsItsRowInTheGatewaysList(t *testing.T) {
	listed := func(id string, state Progress) step {
		return changed(outside(id, "300", state), func(m *Movement) { m.Listed = true })
	}
	const goes = "back 300, owed 200, left 500"
	noted, next, row := note("300", ByGateway, ""), part("b", "200"), listed("x", Done)
	noToNote := say(Remark{Says: NotInstead, Return: "b", Word: string(AskInstead), Refund: 20})
	tell(t, []story{
		{"a note before the return", []step{noted, next, row}, goes},
		{"no notice follows the send", []step{noted, next, row, answer("b", "re_b", Done)}, "back 500, left 500"},
		{"another return was paid that way", []step{part("a", "300"), next, byHand("a", "300", ByGateway, ""), row}, goes},
		{"two notes and two rows", []step{noted, noted, next, row, listed("y", Done)}, "back 600, owed 200, left 200"},
		{"a note after the return", []step{next, noted, row}, goes + ", instead?"},
		{"a no to that note", []step{next, noted, noToNote, row}, goes},
		{"a note that names no way", []step{note("300", "", ""), next, row}, goes + ", instead?"},
		{"a webhook", []step{noted, next, outside("x", "300", Done)}, goes + ", instead?"},
		{"an older refund may be the noted one", []step{outside("y", "300", Done), noted, next, fresh(row)}, "back 600, owed 200, left 200, instead?"},
		{"a failed refund may be the noted one", []step{noted, next, listed("y", Failed), row}, goes + ", instead?, failed?"},
	})
	q := play(noted, next, row, listed("y", Done)).Gate("b")
	if q == nil || len(q.News) != 2 {
		t.Errorf("of two rows for one note, the question must show both: %+v", q)
	}
}

// The owner notes a refund without its id, and makes a second one of that amount. Then the first fails.
func TestNoteStaysWithItsRefundWhenThatFails(t *testing.T) {
	second := []step{fresh(outside("x", "300", Done)), fresh(outside("y", "300", Done)), outside("x", "300", Failed)}
	s := play(append([]step{note("300", ByGateway, "")}, second...)...)
	noted, _ := s.Refund(10)
	if noted.Reference != "x" || noted.Counts || brief(s) != "back 300, left 700, failed?" {
		t.Errorf("the note is taken for %q, and the order has %s", noted.Reference, brief(s))
	}
	s = play(append([]step{part("a", "300"), byHand("a", "300", ByGateway, "")}, second...)...)
	if got := brief(s); got != "back 300, owed 300, left 400, rest?" || !s.Questions[0].Maybe {
		t.Errorf("the return that it paid has %s, and should be asked about as perhaps unpaid", got)
	}
}
