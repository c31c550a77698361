package oldbook

import "comanda/schema/book"

// The stored rows and the shape of a statement are the same in both readings.
type (
	Facts     = book.Facts
	Line      = book.Line
	Return    = book.Return
	Ticket    = book.Ticket
	Teller    = book.Teller
	Progress  = book.Progress
	Movement  = book.Movement
	Remark    = book.Remark
	Says      = book.Says
	Statement = book.Statement
	Promised  = book.Promised
	Flaw      = book.Flaw
	Refund    = book.Refund
	Reduced   = book.Reduced
	Topic     = book.Topic
)

// So are their words.
const (
	Refused       = book.Refused
	ForPart       = book.ForPart
	ForReal       = book.ForReal
	Stands        = book.Stands
	Waived        = book.Waived
	Undone        = book.Undone
	Payment       = book.Payment
	Refunded      = book.Refunded
	Chargeback    = book.Chargeback
	Sum           = book.Sum
	Comanda       = book.Comanda
	Gateway       = book.Gateway
	Shop          = book.Shop
	Person        = book.Person
	ByDebt        = book.ByDebt
	Simulated     = book.Simulated
	Reported      = book.Reported
	Pending       = book.Pending
	Done          = book.Done
	Failed        = book.Failed
	NewTotal      = book.NewTotal
	Cancelled     = book.Cancelled
	Released      = book.Released
	Reinstated    = book.Reinstated
	PaidUp        = book.PaidUp
	ToCollect     = book.ToCollect
	Collected     = book.Collected
	Pays          = book.Pays
	NotPays       = book.NotPays
	NotInstead    = book.NotInstead
	Struck        = book.Struck
	Parted        = book.Parted
	Joined        = book.Joined
	Seen          = book.Seen
	Withdrawn     = book.Withdrawn
	Shared        = book.Shared
	Netted        = book.Netted
	Ours          = book.Ours
	Elsewhere     = book.Elsewhere
	ShopsWord     = book.ShopsWord
	Unreadable    = book.Unreadable
	OtherCurrency = book.OtherCurrency
	Zero          = book.Zero
	TwoAmounts    = book.TwoAmounts
	AskInstead    = book.AskInstead
	AskFlawed     = book.AskFlawed
)
