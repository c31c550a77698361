package shop

import "comanda/store/outbox"

// A refund without a gateway is simulated only in the lesson. Where a source, or a real target that hears of orders, shows that
// the customers are real, it waits in review: a person pays it another way, or connects a gateway and retries it.

var whyNoGateway = outbox.NewReason(nothingSent+"no gateway is connected. Pay the customer yourself and mark it as settled, or connect a gateway and retry it",
	outbox.CauseNoGateway)

// By operator_log_subject. The other tables have a row for each source, target or rule.
const (
	isLab     = `EXISTS (SELECT 1 FROM operator_log WHERE subject = '` + outbox.LabSubject + `' AND act = '` + string(outbox.LogMadeLab) + `')`
	hasSender = `EXISTS (SELECT 1 FROM operator_log WHERE subject = '` + senderSubject + `' AND act = '` + string(outbox.LogSenderNamed) + `')`
	hasSource = `EXISTS (SELECT 1 FROM sources)`
	hasTarget = `EXISTS (SELECT 1 FROM targets WHERE mode <> 'lab' AND (name IN (SELECT ticket FROM rules)
		OR name IN ('` + outbox.LedgerInventory + `', '` + outbox.LedgerRelease + `', '` + outbox.Centre + `')))`
	sqlIsLesson = `SELECT ` + isLab + ` OR NOT (` + hasSender + ` OR ` + hasSource + ` OR ` + hasTarget + `)`

	sqlHasSender  = `SELECT ` + hasSender
	senderSubject = "sources"
)

// SimulatesRefunds reports whether a refund without a gateway is simulated: the database has never had a source, and no
// real rule, warehouse or centre hears of its orders. A throwaway database of MakeLab always simulates.
func (tx *Tx) SimulatesRefunds() (simulates bool, err error) {
	_, err = tx.sql.Find(sqlIsLesson, nil, &simulates)
	return simulates, err
}

// NoteSender records, once, that the database has a source in comanda's own format, which gets no row among the sources.
func (tx *Tx) NoteSender(name string) error {
	var noted bool
	if _, err := tx.sql.Find(sqlHasSender, nil, &noted); err != nil {
		return err
	}
	if noted {
		return nil
	}
	return outbox.LogAs(tx.outboxTx, "start", outbox.LogSenderNamed, senderSubject, name)
}

// HoldForGateway parks a claimed refund that may not be simulated. false means that the claim was lost.
func (tx *Tx) HoldForGateway(token string, ticket int64) (bool, error) {
	return tx.ParkFor(token, ticket, whyNoGateway)
}

// awaitsGateway reports whether HoldForGateway has parked a ticket, and would do so again after a retry.
func (tx *Tx) awaitsGateway(t outbox.Ticket) (bool, error) {
	if t.Status != outbox.StatusReview || t.Cause.Code != outbox.CauseNoGateway {
		return false, nil
	}
	gateway, err := tx.Target(outbox.LedgerRefund)
	if err != nil {
		return false, err
	}
	simulates, err := tx.SimulatesRefunds()
	return !gateway.Real() && !simulates, err
}
