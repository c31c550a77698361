package oldbook

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"comanda/schema/book"
	"comanda/schema/money"
)

func pesos(n int) money.Amount {
	a, _ := money.Parse(fmt.Sprint(n, ".00")) // digits always can be
	return a
}

// history writes the rows of an order of 1,000, as the old release stored them.
type history struct {
	book.Facts
	seq, now int64
}

func newHistory() *history {
	return &history{Facts: book.Facts{Order: book.Order{ID: "A", Currency: "MXN", Amount: pesos(1000), Standing: book.Accepted}}, now: 1e12}
}

func (h *history) add(m book.Movement, amount int) {
	h.seq += 10
	m.Seq, m.KnownAt, m.OrderID, m.Amount = h.seq, h.now, "A", pesos(amount).String()
	h.Movements = append(h.Movements, m)
}

// promise makes a return whose ticket has a status.
func (h *history) promise(amount int, status string) string {
	h.seq += 10
	key := fmt.Sprint("part-", h.seq)
	h.Returns = append(h.Returns, book.Return{Key: key, Cause: book.ForPart, Amount: pesos(amount), Promise: book.Stands, At: h.now, Seq: h.seq})
	h.Tickets = append(h.Tickets, book.Ticket{ID: h.seq, Key: key, Status: status})
	return key
}

func (h *history) send(amount int) {
	key := h.promise(amount, "done")
	h.add(book.Movement{Kind: book.Refunded, Teller: book.Comanda, Way: book.ByGateway, State: book.Done, Key: key, Pays: key,
		GatewayID: "re_" + key, SentSeq: h.seq + 1, At: h.now}, amount)
}

func (h *history) outside(amount int) {
	h.add(book.Movement{Kind: book.Refunded, Teller: book.Gateway, Way: book.ByGateway, State: book.Done, GatewayID: fmt.Sprint("re_", h.seq)}, amount)
}

func (h *history) sum(amount int) {
	h.add(book.Movement{Kind: book.Sum, Teller: book.Shop, Source: "shop", State: book.Reported}, amount)
}

func (h *history) note(amount int, way book.Way) {
	h.add(book.Movement{Kind: book.Refunded, Teller: book.Person, Way: way, State: book.Done, OwnID: fmt.Sprint("note-", h.seq)}, amount)
}

func randomHistory(seed uint64) book.Facts {
	const hour = 60 * 60 * 1000
	r := rand.New(rand.NewPCG(seed, 0))
	h := newHistory()
	tellsSums, total := r.IntN(2) == 0, 0
	for range 2 + r.IntN(5) {
		h.now += []int64{1000, 3 * hour}[r.IntN(2)]
		amount := 100 * (1 + r.IntN(3))
		switch kind := r.IntN(8); {
		case kind < 2:
			h.send(amount)
		case kind == 2:
			h.promise(amount, "pending")
		case kind == 3:
			h.outside(amount)
		case kind == 4:
			h.note(amount, []book.Way{book.ByCash, book.ByGateway}[r.IntN(2)])
		case tellsSums:
			total += amount
			h.sum(total)
		default:
			at := []int64{0, h.now, h.now - 5*hour}[r.IntN(3)]
			h.add(book.Movement{Kind: book.Refunded, Teller: book.Shop, Source: "shop", State: book.Reported, OwnID: fmt.Sprint(h.seq), At: at}, amount)
		}
	}
	return h.Facts
}

// Random books keep their sums, and no kept join lets a refund past the question whether it was paid already.
func TestSumsAreKept(t *testing.T) {
	const books = 600
	needed := 0
	for seed := range uint64(books) {
		f := randomHistory(seed)
		kept := Keep(f)
		old, bare, now := State(f), book.State(f), book.State(With(f, kept))
		if !SameSums(old, now) {
			t.Errorf("seed %d: %s had gone back, and now %s have", seed, old.GivenBack, now.GivenBack)
		}
		if len(kept) > 0 {
			needed++
		}
		for _, q := range bare.Questions {
			if q.Topic == book.AskInstead && now.Gate(q.Return) == nil {
				t.Errorf("seed %d: the kept joins let %s go", seed, q.Return)
			}
		}
	}
	t.Logf("%d of %d books need kept joins", needed, books)
	if needed == 0 {
		t.Error("no book needs a kept join, so this test shows nothing")
	}
}

// The old release counted a sum of 250 beside cash of 200. If the gateway names those 250 later, they still count once.
func TestKeptSumIsNamedLater(t *testing.T) {
	h := newHistory()
	h.note(200, book.ByCash)
	h.sum(250)
	h.Facts = With(h.Facts, Keep(h.Facts))
	for _, amount := range []int{150, 100} {
		h.outside(amount)
		got := book.State(h.Facts).GivenBack
		if !got.Equal(pesos(450)) {
			t.Errorf("after the gateway has named %d, %s have gone back, want 450", amount, got)
		}
	}
}
