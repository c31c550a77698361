package book

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema/money"
)

func amount(text string) money.Amount {
	a, err := money.Parse(text)
	if err != nil {
		panic(err)
	}
	return a
}

// scene builds the facts of an accepted order of 1000, one step after another. Each step is a second later.
type scene struct {
	Facts
	seq int64
}

type step func(*scene)

func play(steps ...step) Statement {
	s := &scene{Facts: Facts{Order: Order{ID: "O", Currency: "MXN", Amount: amount("1000"), Standing: Accepted, Lines: []Line{{SKU: "MUG", Quantity: amount("5")}}}}}
	for _, do := range steps {
		s.seq += 10
		do(s)
	}
	return State(s.Facts)
}

func (s *scene) now() int64 { return s.seq * 100 }

func (s *scene) ticket(key string) *Ticket {
	return &s.Tickets[slices.IndexFunc(s.Tickets, func(t Ticket) bool { return t.Key == key })]
}

func part(key, sum string) step {
	return func(s *scene) {
		s.Returns = append(s.Returns, Return{Key: key, ID: key, Cause: ForPart, Amount: amount(sum), Promise: Stands, Seq: s.seq, At: s.now()})
		s.Tickets = append(s.Tickets, Ticket{ID: s.seq, Key: key, Status: "pending"})
	}
}

func rest(key, of, sum string) step {
	return func(s *scene) {
		part(key, sum)(s)
		r := &s.Returns[len(s.Returns)-1]
		r.Cause, r.Completes = ForRest, of
	}
}

func move(m Movement) step {
	return func(s *scene) {
		m := m
		m.Seq, m.KnownAt, m.OrderID = s.seq, s.now(), "O"
		if m.Kind == "" {
			m.Kind = Refunded
		}
		s.Movements = append(s.Movements, m)
	}
}

// send begins a ticket's send, whose outcome is unknown until it is answered.
func send(key string) step {
	return func(s *scene) { t := s.ticket(key); t.Unknown, t.SentSeq, t.SentAt = true, s.seq, s.now() }
}

func answer(key, id string, state Progress) step {
	return func(s *scene) {
		t := s.ticket(key)
		t.Unknown, t.Status = state == Pending, map[Progress]string{Pending: "pending", Done: "done", Failed: "review"}[state]
		if t.SentSeq == 0 {
			t.SentSeq, t.SentAt = s.seq-1, s.now()-100
		}
		r := s.Returns[slices.IndexFunc(s.Returns, func(r Return) bool { return r.Key == key })]
		move(Movement{Teller: Comanda, Way: ByGateway, State: state, Amount: r.Amount.String(), Key: "k" + key, GatewayID: id, Pays: key, SentSeq: t.SentSeq, SentAt: t.SentAt})(s)
	}
}

func sent(key, sum string) step {
	return func(s *scene) { part(key, sum)(s); s.seq += 2; answer(key, "re_"+key, Done)(s) }
}

func outside(id, sum string, state Progress) step {
	return move(Movement{Teller: Gateway, Way: ByGateway, State: state, Amount: sum, GatewayID: id})
}

func record(id, sum string) step {
	return move(Movement{Teller: Shop, State: Reported, Amount: sum, OwnID: id})
}

func total(sum string) step {
	return move(Movement{Kind: Sum, Teller: Shop, State: Reported, Amount: sum})
}

// changed changes the movement that a step books.
func changed(do step, change func(*Movement)) step {
	return func(s *scene) {
		do(s)
		change(&s.Movements[len(s.Movements)-1])
	}
}

// aged dates a report so long before its arrival.
func aged(age time.Duration, do step) step {
	return changed(do, func(m *Movement) { m.At = m.KnownAt - age.Milliseconds() })
}

// fresh dates a report with its arrival.
func fresh(do step) step { return aged(0, do) }

func doubted(do step) step { return changed(do, func(m *Movement) { m.ClockDoubted = true }) }

// original has a report come from a source that copies nothing.
func original(do step) step { return changed(do, func(m *Movement) { m.Original = true }) }

// copyOf has a shop's record name a gateway's refund.
func copyOf(id string, do step) step { return changed(do, func(m *Movement) { m.GatewayID = id }) }

func note(sum string, way Way, reference string) step {
	return func(s *scene) {
		move(Movement{Teller: Person, Way: way, State: Done, Amount: sum, OwnID: fmt.Sprint(s.seq), GatewayID: reference})(s)
	}
}

// yes says that the report which was booked last has paid a return.
func yes(key string) step {
	return func(s *scene) {
		say(Remark{Says: Pays, Return: key, Refund: s.Movements[len(s.Movements)-1].Seq})(s)
		s.ticket(key).Status = "done"
	}
}

func byHand(key, sum string, way Way, reference string) step {
	return func(s *scene) {
		s.ticket(key).Status = "done"
		move(Movement{Teller: Person, Way: way, State: Done, Amount: sum, OwnID: fmt.Sprint(s.seq), GatewayID: reference, Pays: key})(s)
	}
}

func say(r Remark) step {
	return func(s *scene) {
		r := r
		r.Seq = s.seq
		if r.At == 0 {
			r.At = s.now()
		}
		s.Remarks = append(s.Remarks, r)
	}
}

func status(key, status string) step { return func(s *scene) { s.ticket(key).Status = status } }

func hours(n int64) step { return func(s *scene) { s.seq += n * 36000 } }

func onCredit(deposit string) step {
	return func(s *scene) {
		s.Order.Unpaid = true
		if deposit != "" {
			move(Movement{Kind: Payment, Teller: Shop, State: Done, Amount: deposit, OwnID: DepositID})(s)
		}
	}
}

// brief has the sums that are not 0, and the topics of the questions.
func brief(s Statement) string {
	var words []string
	for _, sum := range []struct {
		name   string
		amount money.Amount
	}{{"back", s.GivenBack}, {"reported", s.Reported}, {"under way", s.UnderWay}, {"off debt", s.OffDebt}, {"owed", s.Owed}, {"owes", s.Owes},
		{"left", s.Left}, {"doubt", s.InDoubt}, {"beyond", s.Beyond}, {"voided", s.Voided}} {
		if !sum.amount.IsZero() {
			words = append(words, sum.name+" "+sum.amount.String())
		}
	}
	if s.Stopped {
		words = append(words, "stopped")
	}
	for _, q := range s.Questions {
		words = append(words, string(q.Topic)+"?")
	}
	return strings.Join(words, ", ")
}

func TestStatements(t *testing.T) {
	allBack := move(Movement{Kind: Sum, Teller: Shop, State: Reported, OwnID: AllBack})
	dispute := func(state Progress) step {
		return move(Movement{Kind: Chargeback, Teller: Gateway, State: state, Amount: "400", GatewayID: "du"})
	}
	echo := move(Movement{Teller: Gateway, State: Done, Amount: "300", GatewayID: "re_a", Key: "ka", Pays: "a"})
	madeNow := func(s *scene) {
		move(Movement{Teller: Gateway, State: Done, Amount: "300", GatewayID: "x", At: s.now()})(s)
	}
	shopPaid := move(Movement{Teller: Shop, Way: ByGateway, State: Done, Amount: "300", OwnID: "51"})
	for _, c := range []struct {
		name  string
		steps []step
		want  string
	}{
		{"a plain order", nil, "left 1000"},
		{"ours with both its echoes", []step{sent("a", "300"), echo, record("51", "300")}, "back 300, left 700"},
		{"ours through a shop, and the gateway's word without our key", []step{part("a", "500"), answer("a", "51", Done), outside("re_1", "500", Done)}, "back 500, left 500"},
		{"that word before the shop's answer", []step{part("a", "500"), send("a"), outside("re_1", "500", Done), answer("a", "51", Done), record("51", "500")}, "back 500, left 500"},
		{"that word and an equal refund by hand", []step{part("a", "300"), answer("a", "51", Done), fresh(outside("re_1", "300", Done)), hours(1), fresh(outside("re_2", "300", Done))}, "back 600, left 400"},
		{"that word of a later failure", []step{part("a", "300"), answer("a", "51", Done), outside("re_1", "300", Done), outside("re_1", "300", Failed)}, "owed 300, left 700, rest?"},
		{"ours through a shop after an equal refund", []step{outside("re_1", "300", Done), part("a", "300"), answer("a", "51", Done)}, "back 600, left 400"},
		{"that word may come hours later", []step{part("a", "300"), answer("a", "51", Done), hours(2), outside("re_1", "300", Done)}, "back 300, left 700"},
		{"ours at a gateway with numbers, and an equal one", []step{part("a", "300"), answer("a", "51", Done), fresh(outside("52", "300", Done))}, "back 600, left 400"},
		{"two equal parts with their echoes", []step{sent("a", "200"), record("51", "200"), sent("b", "200"), record("52", "200")}, "back 400, left 600"},
		{"a nameless echo parks a second equal part", []step{sent("a", "200"), part("b", "200"), record("51", "200")}, "back 200, owed 200, left 600, instead?"},
		{"a mock answers two keys alike", []step{part("a", "200"), answer("a", "re", Done), part("b", "200"), answer("b", "re", Done)}, "back 400, left 600"},
		{"a gateway makes one key twice", []step{sent("a", "300"), echo, move(Movement{Teller: Gateway, State: Done, Amount: "300", GatewayID: "re_2", Key: "ka", Pays: "a"})}, "back 600, left 400, twice?"},
		{"an equal outside refund is not ours", []step{sent("a", "300"), hours(1), fresh(outside("x", "300", Done))}, "back 600, left 400"},
		{"an outside refund parks a waiting one", []step{part("a", "300"), outside("x", "300", Done)}, "back 300, owed 300, left 400, instead?"},
		{"an older record does not hide one that has no time", []step{record("51", "300"), part("a", "300"), outside("x", "300", Done)}, "back 300, owed 300, left 400, instead?"},
		{"one from before the return does not", []step{outside("x", "300", Done), part("a", "300")}, "back 300, owed 300, left 400"},
		{"no", []step{part("a", "300"), outside("x", "300", Done), say(Remark{Says: NotInstead, Return: "a"})}, "back 300, owed 300, left 400"},
		{"a no answers one question", []step{part("a", "300"), say(Remark{Says: Held, Return: "a", Word: string(OtherDecision)}), outside("x", "300", Done), say(Remark{Says: Cancelled}),
			say(Remark{Says: NotInstead, Return: "a", Word: "held"}), say(Remark{Says: NotInstead, Return: "a", Word: "instead", Refund: 30})},
			"back 300, owed 300, left 400, doubt 700, voided 400, stopped, doubt?, stopped?"},
		{"no, and not covered", []step{part("a", "800"), outside("x", "300", Done), say(Remark{Says: NotInstead, Return: "a"})}, "back 300, owed 800, uncovered?"},
		{"yes, for a part of it", []step{part("a", "500"), outside("x", "300", Done), say(Remark{Says: Pays, Return: "a", Refund: 20}), status("a", "discarded")}, "back 300, owed 200, left 500, rest?"},
		{"a rest is asked about a second outside refund", []step{part("a", "500"), outside("x", "250", Done), outside("y", "250", Done),
			say(Remark{Says: Pays, Return: "a", Refund: 20}), status("a", "discarded"), rest("r", "a", "250")}, "back 500, owed 250, left 250, instead?"},
		{"so is the rest of a rest", []step{part("a", "500"), outside("x", "300", Done), status("a", "discarded"), rest("r", "a", "500"), status("r", "discarded"), rest("s", "r", "500")},
			"back 300, owed 500, left 200, instead?"},
		{"a no holds for the rest", []step{part("a", "800"), outside("x", "300", Done), say(Remark{Says: NotInstead, Return: "a", Word: "instead", Refund: 20}), status("a", "discarded"),
			rest("r", "a", "700")}, "back 300, owed 700"},
		{"so does a yes that was taken back", []step{part("a", "300"), outside("x", "300", Done), say(Remark{Says: Pays, Return: "a", Refund: 20}), status("a", "done"),
			say(Remark{Says: NotPays, Return: "a", Refund: 20}), rest("r", "a", "300")}, "back 300, owed 300, left 400"},
		{"a simulated return was made by hand", []step{part("a", "300"), status("a", "done"), move(Movement{Teller: Comanda, Way: Simulated, State: Done, Amount: "300", Pays: "a"}),
			outside("x", "300", Done), rest("r", "a", "300"), func(s *scene) { s.Returns[1].Cause = ForReal }}, "back 300, owed 300, left 400, instead?"},
		{"an older record hides no refund made after the return", []step{record("51", "300"), hours(48), part("a", "300"), madeNow}, "back 300, owed 300, left 400, instead?"},
		{"nor a person's note", []step{record("51", "300"), hours(48), part("a", "300"), move(Movement{Teller: Person, Way: ByCash, State: Done, Amount: "300", OwnID: "n"})},
			"back 300, owed 300, left 400, instead?"},
		{"a yes joins no record with a much older refund", []step{outside("x", "300", Done), hours(2), part("b", "300"), record("51", "300"),
			say(Remark{Says: Pays, Return: "b", Refund: 72040}), status("b", "done")}, "back 600, reported 300, left 400"},
		{"no date lets a refund go past a late report", []step{record("51", "300"), part("a", "300"), move(Movement{Teller: Gateway, State: Done, Amount: "300", GatewayID: "x", At: 900})},
			"back 300, owed 300, left 400, instead?"},
		{"yes, for two returns", []step{part("a", "100"), part("b", "200"), outside("x", "300", Done), say(Remark{Says: Pays, Return: "a", Refund: 30}), status("a", "done"),
			say(Remark{Says: Pays, Return: "b", Refund: 30}), status("b", "done")}, "back 300, left 700"},
		{"yes, and then it fails", []step{part("a", "300"), outside("x", "300", Done), say(Remark{Says: Pays, Return: "a", Refund: 20}), status("a", "done"), outside("x", "300", Failed)}, "owed 300, left 700, rest?"},
		{"no yes or no while ours is unknown", []step{part("a", "300"), send("a"), outside("x", "300", Done)}, "back 300, owed 300, left 400"},
		{"the question lapses when it is ours", []step{part("a", "300"), send("a"), outside("x", "300", Done), answer("a", "x", Done)}, "back 300, left 700"},
		{"both were made", []step{part("a", "300"), send("a"), outside("x", "300", Done), answer("a", "re", Done)}, "back 600, left 400, twice?"},
		{"a keyless refund is proposed as ours", []step{part("a", "300"), send("a"), status("a", "review"), move(Movement{Teller: Gateway, State: Done, Amount: "300", GatewayID: "9", Keyless: true})},
			"back 300, owed 300, left 400, ours?"},
		{"the echo of all the money stops nothing", []step{part("a", "1000"), send("a"), record("51", "1000")}, "back 1000, reported 1000, owed 1000"},
		{"by hand with the gateway's id", []step{part("a", "600"), outside("x", "600", Done), byHand("a", "600", "", "x")}, "back 600, left 400"},
		{"by hand before the gateway tells", []step{part("a", "600"), byHand("a", "600", "", ""), outside("x", "600", Done)}, "back 600, left 400"},
		{"by hand with another id of the gateway", []step{part("a", "300"), part("b", "300"), byHand("a", "300", "", "re_1"), outside("re_2", "300", Done)}, "back 600, owed 300, left 100, instead?"},
		{"a note that fits two refunds hides neither", []step{part("a", "100"), part("b", "100"), byHand("b", "100", "", ""), outside("x", "100", Done), outside("y", "100", Done),
			say(Remark{Says: NotInstead, Return: "a", Word: "instead", Refund: 50})}, "back 200, owed 100, left 700, instead?"},
		{"a rest is asked about a refund that only looks like its own note", []step{part("a", "300"), byHand("a", "150", "", ""), outside("x", "150", Done), outside("y", "150", Done), rest("r", "a", "150"),
			say(Remark{Says: NotInstead, Return: "r", Word: "instead", Refund: 40})}, "back 300, owed 150, left 550, instead?"},
		{"notes without ids are joined in the sums, and explain nothing to the gate", []step{part("a", "100"), part("b", "100"), part("c", "100"), byHand("b", "100", "", ""), byHand("c", "100", "", ""),
			outside("x", "100", Done), outside("y", "100", Done)}, "back 200, owed 100, left 700, instead?"},
		{"by hand with another of a gateway's long ids", []step{outside("1JU08902781691411", "300", Done), part("a", "300"), byHand("a", "300", "", "7TK53561YB803214S")}, "back 600, left 400"},
		{"by hand with such an id in small letters", []step{part("a", "300"), outside("1JU08902781691411", "300", Done), byHand("a", "300", "", "1ju08902781691411")}, "back 300, left 700"},
		{"a lost send explains only its own share of a sum", []step{part("a", "100"), send("a"), total("500"), part("b", "600")}, "back 500, reported 500, owed 700, uncovered?"},
		{"by hand with the payment's id", []step{outside("1JU08902781691411", "300", Done),
			move(Movement{Teller: Person, State: Done, Amount: "300", OwnID: "n", GatewayID: "2GG279541U471931P", Payment: "2GG279541U471931P"})}, "back 300, left 700"},
		{"by hand with a voucher's number", []step{part("a", "300"), byHand("a", "300", "", "V-17"), outside("re_2", "300", Done)}, "back 300, left 700"},
		{"a note of cash has no date, so an old record may be its own", []step{record("51", "300"), hours(48), part("a", "300"), byHand("a", "300", ByCash, "")}, "back 300, left 700"},
		{"cash is no gateway's refund", []step{part("a", "300"), byHand("a", "300", ByCash, ""), outside("x", "300", Done)}, "back 600, left 400"},
		{"cash with the shop's record", []step{part("a", "300"), byHand("a", "300", ByCash, ""), record("51", "300")}, "back 300, left 700"},
		{"a record alone", []step{record("51", "300")}, "back 300, reported 300, left 700"},
		{"a record from before our send", []step{record("51", "300"), sent("a", "300")}, "back 600, reported 300, left 400"},
		{"the shop had the gateway pay", []step{sent("a", "300"), hours(1), fresh(shopPaid)}, "back 600, left 400"},
		{"the shop and the gateway tell of one refund", []step{shopPaid, outside("x", "300", Done)}, "back 300, left 700"},
		{"two ids of one gateway", []step{outside("x", "300", Done), move(Movement{Teller: Shop, State: Reported, Amount: "300", OwnID: "51", GatewayID: "y"})}, "back 600, left 400"},
		{"a much younger record is a copy in the sums, and still parks a return", []step{sent("a", "300"), hours(2), part("b", "300"), record("51", "300")}, "back 300, owed 300, left 400, instead?"},
		{"a record does not stand in for a failed refund", []step{sent("a", "300"), record("51", "300"), answer("a", "re_a", Failed)}, "owed 300, left 700, instead?"},
		{"parted", []step{sent("a", "300"), fresh(record("51", "300")), say(Remark{Says: Parted, Refund: 22})}, "back 600, reported 300, left 400"},
		{"joined by a person", []step{sent("a", "300"), record("51", "290"), say(Remark{Says: Joined, Refund: 22, With: 12})}, "back 300, left 700"},
		{"struck", []step{record("51", "300"), say(Remark{Says: Struck, Refund: 10})}, "left 1000"},
		{"one record for all our parts", []step{sent("a", "300"), sent("b", "700"), record("51", "1000")}, "back 1000"},
		{"a record that only happens to equal two parts", []step{sent("a", "100"), sent("b", "100"), fresh(record("51", "200"))}, "back 400, reported 200, left 600"},
		{"a sum that is our parts", []step{sent("a", "100"), sent("b", "200"), total("300")}, "back 300, left 700"},
		{"a refund just after a sum that is our parts", []step{sent("a", "300"), sent("b", "300"), total("600"), fresh(outside("x", "100", Done)), total("700")}, "back 700, left 300"},
		{"a sum of an outside refund and the second of ours", []step{sent("a", "200"), fresh(outside("x", "200", Done)), sent("b", "300"), total("500")}, "back 700, left 300"},
		{"sums in the end equal all refunds", []step{outside("x", "200", Done), sent("a", "300"), fresh(outside("y", "150", Done)), fresh(outside("z", "150", Done)), total("500"), total("650"), total("800")},
			"back 800, left 200"},
		{"cash, and then our refunds in another order", []step{total("200"), sent("a", "300"), sent("b", "300"), sent("c", "100"), total("600"), total("900")},
			"back 900, reported 200, left 100"},
		{"a sum covers our refund, by whatever steps it has risen", []step{sent("a", "300"), total("100"), total("300")}, "back 300, left 700"},
		{"an older rise is not explained by younger refunds", []step{total("300"), sent("a", "300"), sent("b", "100"), total("400")}, "back 700, reported 300, left 300"},
		{"a larger sum has money of an unknown time", []step{sent("a", "100"), total("250")}, "back 250, reported 150, left 750, twice?"},
		{"a sum that falls and rises", []step{total("300"), total("100"), total("400")}, "back 400, reported 400, left 600"},
		{"ids take a sum's place in the sums, and are news to the gate", []step{total("300"), part("a", "50"), record("51", "100"), record("52", "200")}, "back 300, reported 300, owed 50, left 650, instead?"},
		{"sums that tell of a gateway's refunds in another order", []step{outside("x", "100", Done), outside("y", "500", Done), outside("z", "200", Done), total("700"), total("800")}, "back 800, left 200"},
		{"ids beyond a sum", []step{total("300"), record("51", "300"), record("52", "200")}, "back 500, reported 500, left 500"},
		{"a state only advances", []step{outside("x", "300", Failed), outside("x", "300", Done)}, "left 1000, failed?"},
		{"seen", []step{outside("x", "300", Failed), say(Remark{Says: Seen, Word: "failed:10"})}, "left 1000"},
		{"missing from a newer report", []step{record("51", "300"), say(Remark{Says: Listed, Names: []string{"51"}}), say(Remark{Says: Listed})}, "back 300, reported 300, left 700, missing?"},
		{"missing from an older one", []step{record("51", "300"), say(Remark{Says: Listed, Names: []string{"51"}}), say(Remark{Says: Listed, At: 5})}, "back 300, reported 300, left 700"},
		{"a lower total", []step{say(Remark{Says: NewTotal, Amount: amount("400")})}, "left 1000, beyond 600"},
		{"a cancellation", []step{part("a", "300"), say(Remark{Says: Cancelled})}, "owed 300, left 700, doubt 1000, voided 700, stopped, doubt?, stopped?"},
		{"reinstated", []step{say(Remark{Says: Cancelled}), say(Remark{Says: Reinstated})}, "left 1000"},
		{"a released authorisation", []step{say(Remark{Says: Released})}, "voided 1000, stopped, stopped?"},
		{"all is back", []step{sent("a", "300"), allBack}, "back 1000, reported 700, stopped"},
		{"all is back by ours", []step{sent("a", "1000"), allBack}, "back 1000"},
		{"an open dispute", []step{dispute(Pending), part("a", "100")}, "under way 400, owed 100, left 500, dispute?, dispute?"},
		{"a dispute that is won", []step{dispute(Pending), dispute(Failed), part("a", "100")}, "owed 100, left 900"},
		{"a dispute that is lost", []step{dispute(Pending), say(Remark{Says: Seen, Word: "dispute:10"}), dispute(Done)}, "back 400, left 600, dispute?"},
		{"above the payment", []step{outside("x", "1200", Done)}, "back 1200, stopped, overpaid?"},
		{"above the payment by what may be ours", []step{part("a", "300"), send("a"), outside("x", "300", Done), outside("y", "800", Done)},
			"back 1100, owed 300, overpaid?"},
		{"another currency", []step{move(Movement{Teller: Gateway, State: Done, Amount: "5", Currency: "USD", GatewayID: "x"})}, "left 1000, doubt 1000, flawed?"},
		{"an unreadable amount", []step{outside("x", "", Done)}, "left 1000, doubt 1000, flawed?"},
		{"an amount of 0", []step{outside("x", "0", Done)}, "left 1000"},
		{"one id with two amounts", []step{outside("x", "300", Pending), outside("x", "400", Done)}, "back 300, left 700, flawed?"},
		{"on credit", []step{onCredit("")}, "owes 1000, left 1000"},
		{"a deposit", []step{onCredit("100"), say(Remark{Says: NewTotal, Amount: amount("800")})}, "off debt 200, owes 700, left 800"},
		{"a till's refund lowers a debt", []step{onCredit(""), record("51", "300")}, "off debt 300, owes 700, left 700"},
		{"once it is paid, a refund is money", []step{onCredit(""), say(Remark{Says: PaidUp}), record("51", "300")}, "back 300, reported 300, left 700"},
		{"a reinstated order is owed again", []step{onCredit(""), say(Remark{Says: Cancelled}), say(Remark{Says: Reinstated})}, "owes 1000, left 1000"},
		{"and is paid in money", []step{onCredit(""), say(Remark{Says: Cancelled}), say(Remark{Says: Reinstated}), say(Remark{Says: PaidUp})}, "left 1000"},
		{"cancelled with a deposit", []step{onCredit("100"), say(Remark{Says: Cancelled})}, "off debt 900, left 100, doubt 100, voided 100, stopped, stopped?"},
	} {
		if got := brief(play(c.steps...)); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

// Two sends can't both take the same rest of a payment, and a repeat is not weighed against itself.
func TestGateCountsSendsInDoubt(t *testing.T) {
	doubt := []step{outside("x", "300", Done), part("a", "600"), part("b", "400"), send("a")}
	s := play(doubt...)
	if q := s.Gate("a"); q != nil {
		t.Errorf("the repeat: %+v", q)
	}
	if q := s.Gate("b"); q == nil || q.Topic != "" || s.Covers("b") || s.Room("b").String() != "100" {
		t.Errorf("the second must wait, and not be offered to be given up: %+v", q)
	}
	if q := play(append(doubt, answer("a", "re", Done))...).Gate("b"); q == nil || q.Topic != AskUncovered || q.Amount.String() != "100" {
		t.Errorf("the second, once the first is made: %+v", q)
	}
	if q := play(part("a", "300"), send("a"), outside("x", "300", Done)).Gate("a"); q == nil {
		t.Error("an unknown send is repeated beside an outside refund")
	}
}

func TestTheEchoOfASendInDoubtIsHandedOnOnce(t *testing.T) {
	mugs := []Line{{SKU: "MUG", Quantity: amount("3")}}
	inDoubt := []step{part("a", "600"), func(s *scene) { s.Returns[0].Lines = mugs }, send("a"),
		move(Movement{Teller: Shop, Way: ByGateway, State: Done, Amount: "600", OwnID: "51", Lines: mugs})}
	for want, s := range map[string]Statement{
		"600 back, 2 left, ":          play(inDoubt...),
		"1200 back, 0 left, refunded": play(append(inDoubt, answer("a", "re_a", Done))...),
	} {
		if got := fmt.Sprintf("%s back, %s left, %s", s.Back(), s.Articles[0].Left, s.Ended()); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestGoodsStayOnceTheMoneyIsBack(t *testing.T) {
	mugs := move(Movement{Teller: Shop, State: Reported, Amount: "200", OwnID: "51", Lines: []Line{{SKU: "MUG", Quantity: amount("1")}}})
	for name, c := range map[string]struct {
		steps     []step
		out, back bool // may leave
	}{
		"a part by others":   {[]step{outside("x", "300", Done)}, true, true},
		"all by others":      {[]step{outside("x", "1000", Done)}, false, true},
		"all by comanda":     {[]step{sent("a", "1000"), record("51", "1000")}, true, true},
		"cancelled":          {[]step{say(Remark{Says: Cancelled})}, false, false},
		"a mug at the shop":  {[]step{mugs}, false, true},
		"another's payment":  {[]step{say(Remark{Says: Held, Word: string(SamePayment)})}, false, true},
		"confirmed":          {[]step{say(Remark{Says: Cancelled}), say(Remark{Says: NotInstead, Return: "line"})}, true, true},
		"confirmed too soon": {[]step{say(Remark{Says: NotInstead, Return: "line"}), say(Remark{Says: Cancelled})}, false, false},
	} {
		s := play(c.steps...)
		if out, back := s.GateGoods(LineOut, "line", "MUG", 1), s.GateGoods(LineBack, "line", "MUG", 1); (out == "") != c.out || (back == "") != c.back {
			t.Errorf("%s: out %q, back %q", name, out, back)
		}
	}
}

// Shop and gateway report three refunds of ours and two made by hand, in any order and any number of times.
func TestOrderOfArrivalDoesNotMatter(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 34))
		steps := []step{sent("a", "100"), sent("b", "100"), sent("c", "50"), hours(1)}
		var reports []step
		for i, one := range [][3]string{{"a", "100", "re_a"}, {"b", "100", "re_b"}, {"c", "50", "re_c"}, {"", "100", "x"}, {"", "70", "y"}} {
			for _, state := range []Progress{Pending, Done, Done}[:2+r.IntN(2)] {
				m := Movement{Teller: Gateway, State: state, Amount: one[1], GatewayID: one[2]}
				if one[0] != "" && r.IntN(2) == 0 {
					m.Key, m.Pays = "k"+one[0], one[0]
				}
				report := move(m)
				if one[0] == "" {
					report = fresh(report)
				}
				reports = append(reports, report)
			}
			for range r.IntN(3) {
				reports = append(reports, record(fmt.Sprint(50+i), one[1]))
			}
		}
		r.Shuffle(len(reports), func(i, j int) { reports[i], reports[j] = reports[j], reports[i] })
		if got := brief(play(append(steps, reports...)...)); got != "back 420, left 580" {
			t.Fatalf("seed %d: %s", seed, got)
		}
	}
}

func BenchmarkThousandMovements(b *testing.B) {
	var steps []step
	for i := range 500 {
		steps = append(steps, sent(fmt.Sprint(i), "1"), record(fmt.Sprint(i), "1"))
	}
	facts := play(steps...).Facts()
	for b.Loop() {
		State(facts)
	}
}

// An outside refund may be the lost send of one return, or have been made in place of another.
func TestSecondPartWaitsForTheFirstAnswer(t *testing.T) {
	doubt := []step{part("a", "300"), part("b", "300"), send("a"), outside("x", "300", Done)}
	if s := play(doubt...); s.Gate("b") == nil || len(s.Questions) > 0 {
		t.Errorf("without the answer: %+v, with the questions %+v", s.Gate("b"), s.Questions)
	}
	if q := play(append(doubt, answer("a", "x", Done))...).Gate("b"); q != nil {
		t.Errorf("it was ours: %+v", q)
	}
	if q := play(append(doubt, answer("a", "re", Done))...).Gate("b"); q == nil || q.Topic != AskInstead {
		t.Errorf("it was not ours: %+v", q)
	}
}

// A shop's times have whole seconds, so a record that was made just after a failure can look older than it.
func TestRecordInTheSecondOfAFailure(t *testing.T) {
	for at, want := range map[int64]string{1000: "0", 2000: "300"} { // the failure is known at 2200
		s := play(sent("a", "300"), answer("a", "re_a", Failed), move(Movement{Teller: Shop, State: Reported, Amount: "300", OwnID: "51", At: at}))
		if !s.GivenBack.Equal(amount(want)) {
			t.Errorf("a record of the time %d: %s are given back, not %s", at, s.GivenBack, want)
		}
	}
}

// Half of a return was refunded in the dashboard and noted without an id. The gateway tells of it only before the rest is sent.
func TestQuestionNamesTheNoteThatARefundMayBe(t *testing.T) {
	s := play(part("a", "100"), byHand("a", "50", ByGateway, ""), rest("r", "a", "50"), outside("x", "50", Done))
	q := s.Gate("r")
	if q == nil || len(q.News) != 1 || q.News[0].CopyOf != 20 {
		t.Errorf("the question is %+v, and should name the note 20", q)
	}
}

// Three returns of 200 were simulated, 400 went back in cash, and the bank has taken 250.
func TestSimulatedRefundsTakeNoRoomFromARealOne(t *testing.T) {
	var steps []step
	for _, key := range []string{"a", "b", "c"} {
		steps = append(steps, part(key, "200"), status(key, "done"), move(Movement{Teller: Comanda, Way: Simulated, State: Done, Amount: "200", Pays: key}))
	}
	forReal := func(key, of string) step {
		return func(s *scene) {
			rest(key, of, "200")(s)
			s.Returns[len(s.Returns)-1].Cause = ForReal
			say(Remark{Says: NotInstead, Return: key})(s)
		}
	}
	lost := move(Movement{Kind: Chargeback, Teller: Gateway, State: Done, Amount: "250", GatewayID: "du"})
	steps = append(steps, note("400", ByCash, ""), lost, forReal("A", "a"))
	if q := play(steps...).Gate("A"); q != nil {
		t.Errorf("the first: %+v", q)
	}
	steps = append(steps, answer("A", "re_A", Done), forReal("B", "b"))
	if q := play(steps...).Gate("B"); q == nil || q.Topic != AskUncovered || q.Amount.String() != "150" {
		t.Errorf("the second should be offered as 150: %+v", q)
	}
	if q := play(append(steps, status("B", "discarded"), rest("r", "B", "150"))...).Gate("r"); q != nil {
		t.Errorf("its rest: %+v", q)
	}
}
