package model

import (
	"strconv"

	"comanda/schema/book"
)

// heldAtGateway is what the gateway can still refund. It knows nothing of cash.
func (w *world) heldAtGateway() int {
	return w.total - w.sum(func(p *payout) bool { return p.atGateway() && p.stands() })
}

func (w *world) makeAtGateway(p *payout) {
	p.gatewayID = "re_" + strconv.Itoa(len(w.payouts))
	if p.way == byDispute {
		p.gatewayID = "dp_" + strconv.Itoa(len(w.payouts))
	}
	if p.way == byDispute || (w.pends && p.way != inShopAdmin) {
		p.state = book.Pending
	}
}

// gatewayRow is what the gateway says of a refund or a dispute now.
func (w *world) gatewayRow(p *payout) row {
	r := row{teller: book.Gateway, of: p, amount: p.amount, state: p.state, gatewayID: p.gatewayID}
	if !w.keyless {
		r.wireKey = p.wireKey
	}
	r.date = w.gatewayDate(p)
	return r
}

func (w *world) postGatewayNews(p *payout) {
	if !w.noWebhooks {
		w.mail = append(w.mail, &report{kind: "the gateway's webhook", madeAt: w.now, rows: []row{w.gatewayRow(p)}})
	}
}

// gatewayList is the payment's refunds. Disputes are in no such list.
func (w *world) gatewayList() *report {
	list := &report{kind: "the gateway's list", madeAt: w.now}
	for _, p := range w.payouts {
		if p.atGateway() && p.way != byDispute {
			one := w.gatewayRow(p)
			one.listed = true
			list.rows = append(list.rows, one)
		}
	}
	return list
}

// complete has a pending refund succeed, or the shop lose a dispute.
func (w *world) complete(s step) bool {
	p := pick(w.payouts, s.which, func(p *payout) bool { return p.state == book.Pending })
	if p == nil {
		return false
	}
	p.state = book.Done
	w.tell("At the gateway, %v is done.", p)
	w.postGatewayNews(p)
	return true
}

// fail has a refund fail, or the shop win a dispute. Some plug-ins then delete their copy.
func (w *world) fail(s step) bool {
	p := pick(w.payouts, s.which, func(p *payout) bool { return p.atGateway() && p.stands() })
	if p == nil {
		return false
	}
	p.state, w.ordinary = book.Failed, false
	w.tell("At the gateway, %v fails.", p)
	w.postGatewayNews(p)
	if s.recorded && w.mayDelete(p.record) {
		w.delete(p.record)
	}
	return true
}

func (w *world) dispute(s step) bool {
	amount := min(w.heldAtGateway(), []int{300, w.total}[s.how%2])
	if amount == 0 || w.noWebhooks {
		return false
	}
	p := w.payOut(byDispute, amount, nil)
	w.tell("The customer opens %v.", p)
	w.postGatewayNews(p)
	return true
}
