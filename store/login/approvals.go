package login

import (
	"time"

	"comanda/schema/till"
	"comanda/store/outbox"
)

// approvalLife outlasts the three minutes for which the till's page retries an act. It counts on the boot clock.
const approvalLife = 5 * time.Minute

// Approval lets one user book one act beyond her rights. The journal books an id once, so an approval needs no mark of its
// use, and the act's transaction only reads it.
type Approval struct {
	Kind    till.Kind
	ActID   string
	Digest  string // of the act's request, which names the till too
	Cashier string
}

const (
	// An approval is kept for a day, so that a late act can be told why it is refused.
	sqlForgetApprovals = `DELETE FROM approvals WHERE boot <> $1 OR born_ms <= $2`
	sqlApprove         = `INSERT INTO approvals (kind, act_id, digest, cashier, approver, boot, born_ms) VALUES ($1, $2, $3, $4, $5, $6, $7)
	ON CONFLICT (kind, act_id) DO UPDATE SET digest = excluded.digest, cashier = excluded.cashier, approver = excluded.approver,
	boot = excluded.boot, born_ms = excluded.born_ms`
)

// Approve stores an approval by the owner of a right try, in place of an earlier one for that id. False means that her PIN has
// changed meanwhile.
func (tx *Tx) Approve(a Approval, right PINTry) (bool, error) {
	isCurrent, err := tx.forgivePIN(right)
	if err != nil {
		return false, err
	}
	if !isCurrent {
		return false, nil
	}
	boot, now := outbox.Stopwatch(tx.outboxTx)
	if _, err := tx.sql.Exec(sqlForgetApprovals, boot, now-(24*time.Hour).Milliseconds()); err != nil {
		return false, err
	}
	_, err = tx.sql.Exec(sqlApprove, string(a.Kind), a.ActID, a.Digest, a.Cashier, right.User, boot, now)
	return err == nil, err
}

// The age is judged in Go, since an optimistic transaction's reads must have the same arguments in each run.
const sqlApproval = `SELECT digest, cashier, approver, boot, born_ms FROM approvals WHERE kind = $1 AND act_id = $2`

// ApproverOf returns the owner who has approved exactly this act. Without one it returns the code of the refusal.
func ApproverOf(tx *Tx, a Approval) (approver string, refused till.Code, err error) {
	var digest, cashier, bornIn string
	var bornAt int64
	found, err := tx.sql.Find(sqlApproval, []any{string(a.Kind), a.ActID}, &digest, &cashier, &approver, &bornIn, &bornAt)
	if err != nil {
		return "", "", err
	}
	if !found {
		return "", till.NeedsApproval, nil
	}
	if digest != a.Digest || cashier != a.Cashier {
		return "", till.ApprovalDiffers, nil
	}
	boot, now := outbox.Stopwatch(tx.outboxTx)
	if boot != bornIn || now-bornAt >= approvalLife.Milliseconds() {
		return "", till.ApprovalExpired, nil
	}
	return approver, "", nil
}
