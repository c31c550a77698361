package book

import (
	"slices"
	"testing"
)

func TestMoneyPaidByHandAndTheShopsBooks(t *testing.T) {
	const name = "hand-1"
	cash := move(Movement{Teller: Person, Way: ByCash, State: Done, Amount: "200", OwnID: "A", Key: name}) // its Seq is 10
	says := func(r Remark) step {
		return func(s *scene) {
			r.Seq, r.At = s.seq, s.now()
			s.Remarks = append(s.Remarks, r)
		}
	}
	record := func(id, key, sum string) step {
		return move(Movement{Teller: Shop, State: Reported, Amount: sum, OwnID: id, Key: key})
	}
	asked, struck := says(Remark{Says: Ask, Word: string(AskRecord), Refund: 10}), says(Remark{Says: Struck, Refund: 10})
	original := move(Movement{Teller: Shop, State: Reported, Amount: "200", OwnID: "7", Original: true})
	allBack := move(Movement{Kind: Sum, Teller: Shop, State: Reported, OwnID: AllBack})
	for what, c := range map[string]struct {
		steps     []step
		givenBack string
		lacking   bool
		topics    []Topic
	}{
		"nobody was asked":               {nil, "200", true, nil},
		"a person is asked":              {[]step{asked}, "200", true, []Topic{AskRecord}},
		"and records it":                 {[]step{asked, record("7", "", "200")}, "200", false, nil},
		"or records other money":         {[]step{asked, record("7", "", "150")}, "350", true, []Topic{AskRecord}},
		"at a shop that copies nothing":  {[]step{asked, original}, "200", false, nil},
		"whose older record is no copy":  {[]step{original, asked}, "400", true, []Topic{AskRecord}},
		"the shop's sum rises":           {[]step{asked, move(Movement{Kind: Sum, Teller: Shop, State: Reported, Amount: "300"})}, "300", false, nil},
		"the shop closes the order":      {[]step{asked, allBack}, "1000", false, nil},
		"our record":                     {[]step{record("7", name, "200")}, "200", false, nil},
		"told again without its name":    {[]step{record("7", name, "200"), record("7", "", "200")}, "200", false, nil},
		"a second record is other money": {[]step{record("7", name, "200"), record("8", "", "200")}, "400", false, nil},
		"struck before any record":       {[]step{asked, struck}, "0", false, nil},
		"struck after our record":        {[]step{record("7", name, "200"), struck}, "0", false, []Topic{AskUnrecord}},
		"which is deleted":               {[]step{record("7", name, "200"), struck, says(Remark{Says: Listed})}, "0", false, nil},
	} {
		s := play(append([]step{cash}, c.steps...)...)
		var topics []Topic
		for _, q := range s.Questions {
			topics = append(topics, q.Topic)
		}
		if s.GivenBack.String() != c.givenBack || s.HandPayments()[0].Lacking != c.lacking || !slices.Equal(topics, c.topics) {
			t.Errorf("%s: %s given back, %+v, questions %q", what, s.GivenBack, s.HandPayments(), topics)
		}
	}
}

// Cash for something else is noted after our refund of 300, and its record is dated by the shop.
func TestOurRecordRaisesNoNoticeThatItsNoteDidNot(t *testing.T) {
	ours := func(s *scene) {
		move(Movement{Teller: Comanda, Way: ByGateway, State: Done, Amount: "300", Key: "K", GatewayID: "re_1", Pays: "R", SentSeq: 20, SentAt: 2000})(s)
		*s.ticket("R") = Ticket{ID: 10, Key: "R", Status: "done", SentSeq: 20, SentAt: 2000}
	}
	s := play(part("R", "300"), send("R"), ours, move(Movement{Teller: Person, Way: ByCash, State: Done, Amount: "50", OwnID: "A", Key: "hand-1"}),
		move(Movement{Teller: Shop, State: Reported, Amount: "50", OwnID: "7", Key: "hand-1"}))
	if len(s.Questions) > 0 {
		t.Error(s.Questions)
	}
}

func TestARefundOfNothingIsListedOnlyForItsArticles(t *testing.T) {
	zero := Movement{Teller: Shop, State: Reported, Amount: "0.00", OwnID: "7"}
	if s := play(move(zero)); len(s.Refunds) > 0 {
		t.Errorf("comanda's own refund of 0 is listed: %+v", s.Refunds)
	}
	zero.Lines = []Line{{SKU: "MUG", Quantity: amount("1")}}
	if s := play(move(zero)); len(s.Refunds) != 1 {
		t.Errorf("the staff's is not: %+v", s.Refunds)
	}
}
