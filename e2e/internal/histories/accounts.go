package histories

// AccountState is a customer's account as one writer would keep it. The sets have a bit for each id.
type AccountState struct {
	limit, balance          int
	decided, accepted, paid uint
}

// Step does a deed, and reports whether its answer is the right one. An open deed that never happened comes last.
func (s AccountState) Step(d Deed) (bool, AccountState) {
	right, bit := true, uint(1)<<d.ID
	switch d.Do {
	case "limit":
		s.limit = d.Amount
	case "read":
		right = d.Balance == s.balance && d.Limit == s.limit
	case "pay":
		right = d.Repeat
		if s.paid&bit == 0 {
			s.paid, s.balance = s.paid|bit, s.balance-d.Amount
			right = !d.Repeat && d.Balance == s.balance
		}
	case "order", "webhook":
		repeat := s.decided&bit != 0
		s.decided |= bit
		if !repeat && s.balance+d.Amount <= s.limit {
			s.accepted, s.balance = s.accepted|bit, s.balance+d.Amount
		}
		right = d.Repeat == repeat && d.Yes == (s.accepted&bit != 0)
	}
	return right || d.Back == Never, s
}
