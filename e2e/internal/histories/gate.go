package histories

// refundIs says where one refund stands.
type refundIs int

const (
	unowed refundIs = iota
	mayGo
	needsPerson // since money may have gone back otherwise
	paidByHand
	takenBack
	sendBegun
	gatewayPaid
)

// GateState is the refunds of one order, or of one currency under its daily limit, as one writer would keep them.
//
// A client can't see when a send begins, and a request may reach the gateway long after. So the attempts' rows are deeds
// too, and deeds must also keep the order of their rows' sequence numbers.
type GateState struct {
	left    int  // of the payment; below 0 if too much has gone back
	room    int  // under the limit
	told    bool // the shop's report is stored, though perhaps not looked at yet
	seq     int64
	Refunds [6]struct {
		stand  refundIs
		amount int
	}
}

// Step reports whether d is possible in this state, and returns the state after it.
func (s GateState) Step(d Deed) (bool, GateState) {
	if d.Seq != 0 && d.Seq < s.seq {
		return false, s
	}
	s.seq = max(s.seq, d.Seq)
	r, right := &s.Refunds[d.ID], true
	unsent := r.stand == mayGo || r.stand == needsPerson
	switch {
	case !d.Yes: // only a refusal for the amount can be wrong
		right = d.Do != "part" || d.Back == Never || s.told || d.Amount > s.left
	case d.Do == "sell":
		s.left, s.room = s.left+d.Amount, d.Limit
	case d.Do == "part", d.Do == "cancel", d.Do == "ticket":
		right = r.stand == unowed && d.Amount <= max(s.left, 0) && (d.Do != "cancel" || s.told || d.Amount == max(s.left, 0))
		s.left, r.amount, r.stand = s.left-d.Amount, d.Amount, mayGo
		if s.told || d.Amount == 0 {
			r.stand = needsPerson
		}
	case d.Do == "paid":
		right, r.stand = unsent, paidByHand
	case d.Do == "undo":
		right, r.stand, s.left = unsent, takenBack, s.left+r.amount
	case d.Do == "note":
		s.left -= d.Amount
		s.holdAll()
	case d.Do == "report":
		s.told = true
	case d.Do == "look":
		right = s.told
		s.holdAll()
	case d.Do == "try": // an attempt that surely sent nothing
		right = r.stand == mayGo && r.amount <= s.room
	case d.Do == "begin":
		right, r.stand, s.room = r.stand == mayGo && r.amount <= s.room, sendBegun, s.room-r.amount
	case d.Do == "gateway":
		right, r.stand = r.stand == sendBegun && r.amount == d.Amount, gatewayPaid
	case d.Do == "rest": // the relays have nothing to do
		for _, r := range s.Refunds {
			right = right && (r.stand != mayGo || r.amount > s.room)
		}
	}
	return right, s
}

func (s *GateState) holdAll() {
	for i, r := range s.Refunds {
		if r.stand == mayGo {
			s.Refunds[i].stand = needsPerson
		}
	}
}
