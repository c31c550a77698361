package fakestripe

// books are what a test checks its application against. The lists begin with the oldest.
type books struct {
	Sessions []sessionRow
	Payments []paymentRow
	Balance  map[string]int64 // by currency: received, and neither refunded nor disputed
}

type sessionRow struct {
	ID        string `json:"id"`
	URL       string `json:"url"`
	Reference string `json:"client_reference_id"`
	Status    string `json:"status"`
	Amount    int64  `json:"amount"`
	Currency  string `json:"currency"`
	Payment   any    `json:"payment"` // its id, or null

	Total    string `json:"-"`
	Standing string `json:"-"`
}

type paymentRow struct {
	ID       string `json:"id"`
	Status   string `json:"status"`
	Currency string `json:"currency"`
	Amount   int64  `json:"amount"`
	Received int64  `json:"received"`
	Refunded int64  `json:"refunded"`
	Disputed bool   `json:"disputed"`
}

func (a *Account) books() books {
	b := books{Sessions: []sessionRow{}, Payments: []paymentRow{}, Balance: map[string]int64{}}
	a.locked(func() {
		for _, s := range a.sessions {
			b.Sessions = append(b.Sessions, s.row())
		}
		for _, p := range a.payments {
			b.Payments = append(b.Payments, paymentRow{p.ID, p.Status, p.currency, p.amount, p.Received, p.Refunded, p.isDisputed})
			if kept := p.Received - p.Refunded; kept > 0 && !p.isDisputed {
				b.Balance[p.currency] += kept
			}
		}
	})
	return b
}

func (s *Session) row() sessionRow {
	row := sessionRow{ID: s.ID, URL: s.url, Reference: s.Reference(), Status: s.Status, Amount: s.amount, Currency: s.currency,
		Total: price(s.amount, s.currency), Standing: s.standing()}
	if s.Payment != nil {
		row.Payment = s.Payment.ID
	}
	return row
}

// standing continues "the session is".
func (s *Session) standing() string {
	p := s.Payment
	switch {
	case p == nil || s.Status == expired:
		return s.Status
	case s.Status == open:
		return "open, and a card was declined"
	case p.isDisputed:
		return "paid and disputed"
	case p.Received > 0 && p.Refunded == p.Received:
		return "paid and refunded"
	}
	return map[string]string{succeeded: "paid", processing: "complete, and its debit is under way", unpaid: "complete, and its debit has failed",
		held: "complete, and its money is held", canceled: "complete, and its hold was released"}[p.Status]
}
