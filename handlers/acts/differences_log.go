package acts

import (
	"cmp"

	"comanda/store/outbox"
)

// LogLine returns the line of the replaced file's operator log that a difference of the kind act stands for, or nil.
func (d Difference) LogLine() *outbox.OperatorAction {
	k, isAct := d.known.(*outbox.KnownAct)
	if !isAct || k.AtTill != nil {
		return nil
	}
	return &outbox.OperatorAction{At: k.At, Who: k.Who, Action: k.Action, Code: k.Code, Subject: outbox.Shortened(cmp.Or(k.CustomerID, k.Subject)),
		Detail: k.Detail, Args: k.Args}
}
