package book

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// offDebt is a return of which a share comes off the debt.
func offDebt(key, sum, share string, lines ...Line) step {
	return func(s *scene) {
		s.Returns = append(s.Returns, Return{Key: key, ID: key, Cause: ForPart, Amount: amount(sum), ToAccount: amount(share), Lines: lines,
			Promise: Stands, Seq: s.seq, At: s.now()})
		if sum != share {
			s.Tickets = append(s.Tickets, Ticket{ID: s.seq, Key: key, Status: "pending"})
		}
	}
}

// today makes a report one that is not from an older release.
func today(do step) step {
	return changed(do, func(m *Movement) { m.Known = Uptime{Boot: "boot", MS: m.KnownAt} })
}

func withLines(do step, lines ...Line) step {
	return changed(do, func(m *Movement) { m.Lines = lines })
}

func partLast(s *scene) { say(Remark{Says: Parted, Refund: s.Movements[len(s.Movements)-1].Seq})(s) }

func TestARecordOfAReturnOnAccountIsACopy(t *testing.T) {
	const once, twice = "off debt 300, owes 700, left 700", "off debt 600, owes 400, left 400"
	unpaid, back, copied := onCredit(""), offDebt("a", "300", "300"), today(record("51", "300"))
	mug, tea := Line{SKU: "MUG", Quantity: amount("1")}, Line{SKU: "TEA", Quantity: amount("1")}
	withTea := func(s *scene) { s.Order.Lines = append(s.Order.Lines, tea) }
	payout := today(move(Movement{Teller: Shop, Way: ByGateway, State: Done, Amount: "300", OwnID: "51", GatewayID: "re_1"}))
	paidOut := func(s *scene) {
		answer("a", "re_a", Done)(s)
		s.Movements[len(s.Movements)-1].Amount = "200"
	}
	lowered := func(to string) step { return say(Remark{Says: NewTotal, Amount: amount(to)}) }
	edited := func(lines ...string) step { return say(Remark{Says: Edited, Names: lines}) }
	for _, c := range []struct {
		name  string
		steps []step
		want  string
	}{
		{"a record", []step{unpaid, back, copied}, once},
		{"a sum", []step{unpaid, back, today(total("300"))}, once},
		{"a sum above it", []step{unpaid, back, today(total("400"))}, "off debt 400, owes 600, left 600"},
		{"a payout of a shop that holds no money", []step{unpaid, back, payout}, once},
		{"a second record", []step{unpaid, back, copied, today(record("52", "300"))}, twice},
		{"another amount", []step{unpaid, back, today(record("51", "200"))}, "off debt 500, owes 500, left 500"},
		{"a record from before the return", []step{unpaid, copied, back}, twice},
		{"a source that copies nothing", []step{unpaid, back, original(copied)}, twice},
		{"a record that a person has parted", []step{unpaid, back, copied, partLast}, twice},
		{"a sum that a person has parted", []step{unpaid, back, today(total("300")), partLast}, twice},
		{"a record of another article", []step{unpaid, withTea, offDebt("a", "300", "300", mug), withLines(copied, tea)}, twice},
		{"a return that was undone", []step{unpaid, back, copied, func(s *scene) { s.Returns[0].Promise = Undone }}, once},
		{"a record that an older release has counted", []step{unpaid, back, copied, say(Remark{Says: Kept, Return: "a", Carried: true})}, twice},
		{"a legacy record", []step{unpaid, back, record("51", "300")}, twice},
		{"all of it", []step{unpaid, offDebt("a", "1000", "1000"), today(record("51", "1000"))}, "off debt 1000"},
		{"one closing record of two returns", []step{unpaid, back, offDebt("b", "700", "700"), today(record("51", "1000"))}, "off debt 1000"},
		{"beside a deposit", []step{onCredit("400"), back, copied}, "off debt 300, owes 300, left 700"},
		{"a payout of the deposit", []step{onCredit("400"), back, payout}, "back 300, off debt 300, owes 300, left 400"},
		{"after the rest was paid", []step{unpaid, back, say(Remark{Says: PaidUp}), copied}, "off debt 300, left 700"},
		{"partly paid out", []step{onCredit("300"), offDebt("a", "900", "700"), paidOut, today(record("51", "900"))}, "back 200, off debt 700, left 100"},
		{"partly waiting", []step{onCredit("300"), offDebt("a", "900", "700"), today(record("51", "900"))},
			"back 200, reported 200, off debt 700, owed 200, instead?"},
		{"a lower total", []step{unpaid, back, lowered("700")}, once},
		{"a total that falls further", []step{unpaid, back, lowered("500")}, "off debt 500, owes 500, left 500"},
		{"a second fall", []step{unpaid, back, lowered("700"), lowered("400")}, twice},
		{"a lower total beside the record", []step{unpaid, back, copied, lowered("700")}, twice},
		{"a lower total before the return", []step{unpaid, lowered("700"), back}, twice},
		{"an edit that takes its article out", []step{unpaid, withTea, offDebt("a", "300", "300", mug), edited("4 MUG", "1 TEA"), lowered("700")}, once},
		{"an edit that takes another out", []step{unpaid, withTea, offDebt("a", "300", "300", mug), edited("5 MUG"), lowered("700")}, twice},
	} {
		if got := brief(play(c.steps...)); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}

	s := play(unpaid, offDebt("a", "300", "300", mug), withLines(copied, mug))
	if copies := s.Copies(); len(copies) != 1 || copies[0].Amount.String() != "300" || copies[0].CopyOf != s.Returns[0].Seq {
		t.Errorf("the copies are %+v, want the record as that of the return", copies)
	}
	if back := s.Articles[0].Back.String(); back != "1" || len(s.CameBack()) != 1 || s.RecordedByStaff("a")["MUG"].String() != "1" {
		t.Errorf("%s mugs came back in %+v, and staff recorded %v: want one, once", back, s.CameBack(), s.RecordedByStaff("a"))
	}
}

// The same returns and reports take as much off an order on account as off a paid one, and the same reports are copies.
func TestCopiesOnAccountAreThoseOfAPaidOrder(t *testing.T) {
	copies := 0
	for seed := range uint64(3000) {
		dice := rand.New(rand.NewPCG(seed, 1))
		paid, unpaid := []step{func(*scene) {}}, []step{onCredit("")}
		var story []string
		bySums, sum := dice.IntN(3) == 0, 0
		for i := range 1 + dice.IntN(6) {
			size := 50 * (1 + dice.IntN(3))
			name, text := fmt.Sprint(i), fmt.Sprint(size)
			if dice.IntN(2) == 0 {
				paid, unpaid = append(paid, sent(name, text)), append(unpaid, func(s *scene) { offDebt(name, text, text)(s); s.seq += 2 })
				story = append(story, "return "+text)
				continue
			}
			sum += size
			report := today(record(name, text))
			if bySums {
				report = today(total(fmt.Sprint(sum)))
			}
			both := []step{report}
			switch dice.IntN(8) {
			case 0:
				both, text = []step{original(report)}, text+" original"
			case 1:
				both, text = append(both, partLast), text+" parted"
			}
			paid, unpaid = append(paid, both...), append(unpaid, both...)
			story = append(story, "report "+text)
		}
		want, got := play(paid...), play(unpaid...)
		if !got.OffDebt.Equal(want.GivenBack) || !got.Owes.Equal(want.Left) || len(got.Copies()) != len(want.Copies()) {
			t.Fatalf("seed %d, sums %t, %q: on account %s with %d copies, paid %s with %d", seed, bySums, story,
				brief(got), len(got.Copies()), brief(want), len(want.Copies()))
		}
		copies += len(got.Copies())
	}
	if copies == 0 {
		t.Error("no history had a copy")
	}
}
