package journal

import (
	"strings"

	"comanda/schema/till"
	"comanda/store/login"
)

// approvalAdvice ends the sentence of a refusal for lack of a right.
var approvalAdvice = map[till.Code]string{
	till.NeedsApproval:   "change it, or have the owner approve it with her PIN",
	till.ApprovalDiffers: "the approval with this id was for other content or another cashier, so ask for a new one",
	till.ApprovalExpired: "its approval has expired, so ask for a new one",
}

// authorize holds a planned act against its cashier's rights. An act beyond them gets its approver, or is refused.
func (tx *Tx) authorize(r request, p *plan) error {
	if r.Cashier == (till.Cashier{}) {
		return nil
	}
	if (till.Rights{}).Lacking(p.Entry, p.cart) == 0 { // most sales end here, without a statement
		return nil
	}
	logins := login.In(tx.outboxTx)
	rights, err := login.RightsOf(logins, r.Cashier)
	if err != nil {
		return err
	}
	lacks := rights.Lacking(p.Entry, p.cart)
	if lacks == 0 {
		return nil
	}
	approver, code, err := login.ApproverOf(logins, login.Approval{Kind: r.kind, ActID: r.ID, Digest: r.digest, Cashier: r.Who})
	if err != nil {
		return err
	}
	if approver != "" {
		p.Approver = approver
		return nil
	}
	refusal := till.Refuse(code, r.Who, rights.MaxDiscount.String(), "this is beyond the rights of %s (%s): %s",
		r.Who, strings.Join(lacks.Names(), ", "), approvalAdvice[code])
	refusal.Lacks = lacks
	refusal.Digest = r.digest
	return refusal
}
