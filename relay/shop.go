package relay

import (
	"time"

	"comanda/schema/book"
	"comanda/store"
)

// shopSide is all that the relay asks of the layers above the outbox. Each call is part of the relay's own transaction.
// The methods are documented in store/internal/shop, and TestLayers in store keeps other calls out.
type shopSide interface {
	// To ask about a set of tickets with few statements.
	Preload(tickets []store.Ticket, fn func() error) error

	// Before a send.
	LeftToShop(t store.Ticket) (bool, error)
	Goods(t store.Ticket) (string, error)
	ArticleAt(t store.Ticket, vendor string) (string, error)
	AskGate(t store.Ticket) (store.Why, error)
	RefundWait(w store.Waiter) (store.Wait, error)
	StepWait(w store.Waiter) (store.Wait, error)
	WantLists(w store.Waiter) (store.Wait, error)
	WishRecords(w store.RecordWish, running time.Duration) (store.RecordsWait, error)
	RecordState(w store.RecordWish) (store.RecordState, error)
	EndWish(w store.RecordWish, cause store.ReadCause, detail string) error
	Garbled(ticket int64) (store.Garbled, error)
	ListTrouble(target string) (store.ReadCause, error)
	OrdersPaidBy(payment string) ([]string, error)
	ExceededLimits(tickets []store.Ticket, limits []store.Limit) (map[int64]*store.Limit, error)
	OtherDecision(t store.Ticket) ([]store.Outgoing, error)
	SimulatesRefunds() (bool, error)

	// After a target's answer, or the lack of one.
	BookListing(o store.Outgoing, target string, rows []book.Report) error
	NoteVendorDates(byOrder map[string][]book.VendorDate) error
	NoteGarbled(ticket int64) error
	EndGarbled(ticket int64) error
	SetListTrouble(target string, cause store.ReadCause, detail string) error
	OfAnotherRefund(t store.Ticket, receipt string) (bool, error)
	WhyKeyIsSpent(t store.Ticket) (store.Why, error)
	ApplyNews(ticket int64) error
	KeyHasFailed(ticket int64) error
	ListsAreBehind() error
	Compared(orderID string, found bool) error

	// To ask again about refunds that count.
	NextRecheckIn() (wait time.Duration, planned bool, err error)
	DueRecheck() (c store.Recheck, due bool, err error)
	MoveRecheck(c store.Recheck, wait time.Duration) error
	EndRechecks(c store.Recheck) error
	AskOfRecheck(c store.Recheck, stillPending bool) error

	// To end a claim.
	StopFor(token string, t store.Ticket, why store.Why) (bool, error)
	AskOfListFor(token string, ticket int64, why store.Why) (bool, error)
	HoldForGateway(token string, ticket int64) (bool, error)
	BuryLineFor(token string, ticket int64, why store.Why) (bool, error)
}

func shopOf(tx *store.Tx) shopSide { return tx }
