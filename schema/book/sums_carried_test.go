package book

import (
	"testing"

	"comanda/schema/money"
)

// A shop's sum was known long ago, and now the same refund comes with its id.
func TestRecordIsAsOldAsItsSum(t *testing.T) {
	const day = 24 * 60 * 60 * 1000
	pesos := func(text string) money.Amount {
		a, err := money.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	for name, c := range map[string]struct {
		sumSeq, recordAt int64
		givenBack        string
	}{"the sum came before our equal refund": {5, 3, "600"}, "the sum was its echo": {15, day, "300"}} {
		sum := Movement{Seq: c.sumSeq, Kind: Sum, Teller: Shop, State: Reported, Amount: "300", KnownAt: 2, Carried: true, OrderID: "O"}
		ours := Movement{Seq: 12, Kind: Refunded, Teller: Comanda, State: Done, Amount: "300", Key: "k", Pays: "first", SentSeq: 11, KnownAt: 1, OrderID: "O"}
		record := Movement{Seq: 30, Kind: Refunded, Teller: Shop, State: Reported, Amount: "300", OwnID: "7", KnownAt: c.recordAt, OrderID: "O"}
		f := Facts{Order: Order{ID: "O", Currency: "MXN", Amount: pesos("1000"), Standing: Accepted}, Movements: []Movement{ours, sum, record},
			Returns: []Return{{Key: "first", Cause: ForPart, Amount: pesos("300"), Promise: Stands, Seq: 10}, {Key: "waits", Cause: ForPart, Amount: pesos("50"), Promise: Stands, Seq: 20}},
			Tickets: []Ticket{{ID: 2, Key: "waits", Status: "pending"}}}
		if sum.Seq < ours.Seq {
			f.Movements = []Movement{sum, ours, record}
		}
		if s := State(f); s.GivenBack.String() != c.givenBack || len(s.Questions) > 0 {
			t.Errorf("%s: %s are given back, want %s; it asks %v", name, s.GivenBack, c.givenBack, s.Questions)
		}
	}
}
