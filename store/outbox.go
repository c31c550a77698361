package store

import (
	"context"

	"comanda/store/internal/outbox"
	"comanda/store/internal/platform"
)

// The types of package outbox. They are documented there.
type (
	Chore         = outbox.Chore
	NoAnswer      = outbox.NoAnswer
	Act           = outbox.Act
	Arrival       = outbox.Arrival
	Attempt       = outbox.Attempt
	Begin         = outbox.Begin
	Begun         = outbox.Begun
	Claim         = outbox.Claim
	ClaimRequest  = outbox.ClaimRequest
	Conflict      = outbox.Conflict
	Objection     = outbox.Objection
	ActCode       = outbox.ActCode
	Blame         = outbox.Blame
	Contact       = outbox.Contact
	DeliveryMode  = outbox.DeliveryMode
	EffectPolicy  = outbox.EffectPolicy
	EffectRow     = outbox.EffectRow
	EffectState   = outbox.EffectState
	Ended         = outbox.Ended
	Epoch         = outbox.Epoch
	Evidence      = outbox.Evidence
	Fate          = outbox.Fate
	Finding       = outbox.Finding
	Flight        = outbox.Flight
	Halt          = outbox.Halt
	Holder        = outbox.Holder
	Kind          = outbox.Kind
	Knowledge     = outbox.Knowledge
	Leaving       = outbox.Leaving
	LedgerRow     = outbox.LedgerRow
	Letter        = outbox.Letter
	NewTicket     = outbox.NewTicket
	OperatorAct   = outbox.OperatorAct
	Outgoing      = outbox.Outgoing
	Outlook       = outbox.Outlook
	Pace          = outbox.Pace
	Past          = outbox.Past
	PrunedKey     = outbox.PrunedKey
	Patience      = outbox.Patience
	Proof         = outbox.Proof
	Probing       = outbox.Probing
	Reach         = outbox.Reach
	Try           = outbox.Try
	Relay         = outbox.Relay
	Reply         = outbox.Reply
	ResponseDates = outbox.ResponseDates
	Requeue       = outbox.Requeue
	RetiredKey    = outbox.RetiredKey
	Scope         = outbox.Scope
	Setback       = outbox.Setback
	Settled       = outbox.Settled
	Skipped       = outbox.Skipped
	Target        = outbox.Target
	TargetAddress = outbox.TargetAddress
	Ticket        = outbox.Ticket
	TicketFilter  = outbox.TicketFilter
	TicketTrace   = outbox.TicketTrace
	UncleanStop   = outbox.UncleanStop
	Unprepared    = outbox.Unprepared
	VoidLease     = outbox.VoidLease
	Watch         = outbox.Watch
	Word          = outbox.Word
	Work          = outbox.Work
)

// The constants of package outbox. They are documented there.
const (
	ActRetry               = outbox.ActRetry
	ActDiscard             = outbox.ActDiscard
	ActResolve             = outbox.ActResolve
	ActSettle              = outbox.ActSettle
	ActUndo                = outbox.ActUndo
	ActFail                = outbox.ActFail
	ActResend              = outbox.ActResend
	AdviceAfterFailure     = outbox.AdviceAfterFailure
	LogRetried             = outbox.LogRetried
	AgeProven              = outbox.AgeProven
	AgeLikely              = outbox.AgeLikely
	AgeAwaitsClock         = outbox.AgeAwaitsClock
	AgeUnproven            = outbox.AgeUnproven
	Centre                 = outbox.Centre
	AtLeastOnce            = outbox.AtLeastOnce
	ExactlyOnce            = outbox.ExactlyOnce
	EffectPending          = outbox.EffectPending
	EffectInDoubt          = outbox.EffectInDoubt
	EffectFailed           = outbox.EffectFailed
	EffectUntaken          = outbox.EffectUntaken
	LongestWait            = outbox.LongestWait
	NotHalted              = outbox.NotHalted
	HaltPaused             = outbox.HaltPaused
	HaltHeld               = outbox.HaltHeld
	HaltOffline            = outbox.HaltOffline
	HaltNotReal            = outbox.HaltNotReal
	HaltOtherAddress       = outbox.HaltOtherAddress
	EarlyCatchUp           = outbox.EarlyCatchUp
	SeveralGateways        = outbox.SeveralGateways
	InCode                 = outbox.InCode
	OldBoxOff              = outbox.OldBoxOff
	GroundHeld             = outbox.GroundHeld
	GroundForeign          = outbox.GroundForeign
	GroundUnconfirmedCopy  = outbox.GroundUnconfirmedCopy
	GroundFailover         = outbox.GroundFailover
	NotGrounded            = outbox.NotGrounded
	TargetUp               = outbox.TargetUp
	TargetPaused           = outbox.TargetPaused
	TargetOffline          = outbox.TargetOffline
	TargetHeld             = outbox.TargetHeld
	OnHold                 = outbox.OnHold
	NotAdopted             = outbox.NotAdopted
	StatusPending          = outbox.StatusPending
	StatusProcessing       = outbox.StatusProcessing
	StatusDone             = outbox.StatusDone
	StatusReview           = outbox.StatusReview
	StatusDead             = outbox.StatusDead
	StatusDiscarded        = outbox.StatusDiscarded
	TicketIssueRefund      = outbox.TicketIssueRefund
	TicketInventorySync    = outbox.TicketInventorySync
	LedgerRefund           = outbox.LedgerRefund
	LedgerInventory        = outbox.LedgerInventory
	TicketInventoryRelease = outbox.TicketInventoryRelease
	LedgerRelease          = outbox.LedgerRelease
	TicketPartRefund       = outbox.TicketPartRefund
	LedgerPartRefund       = outbox.LedgerPartRefund
	TicketRecord           = outbox.Record
	PendingAtTarget        = outbox.PendingAtTarget
	PerhapsSent            = outbox.PerhapsSent
	Confirmed              = outbox.Confirmed
	NotSent                = outbox.NotSent
	Happened               = outbox.Happened
	Accepted               = outbox.Accepted
	Failed                 = outbox.Failed
	Doubtful               = outbox.Doubtful
	NotYet                 = outbox.NotYet
	Rejected               = outbox.Rejected
	Denied                 = outbox.Denied
	NoPlace                = outbox.NoPlace
	Unknown                = outbox.Unknown
	Found                  = outbox.Found
	FoundPending           = outbox.FoundPending
	FoundFailed            = outbox.FoundFailed
	Absent                 = outbox.Absent
	CouldNotAsk            = outbox.CouldNotAsk
	Unclear                = outbox.Unclear
	FateRetried            = outbox.FateRetried
	FateReview             = outbox.FateReview
	FateLost               = outbox.FateLost
	FateSkipped            = outbox.FateSkipped
	Done                   = outbox.Done
	AlreadyDone            = outbox.AlreadyDone
	Lost                   = outbox.Lost
	TooLate                = outbox.TooLate
	LongestProbeWait       = outbox.LongestProbeWait
)

// The errors of package outbox. They are documented there.
var (
	ErrIgnored     = outbox.ErrIgnored
	ErrNotFound    = outbox.ErrNotFound
	ErrUndecodable = outbox.ErrUndecodable
)

// The lists and values of package outbox. They are documented there.
var (
	InLab = outbox.InLab
	Words = outbox.Words
)

// LocalEffects is the scope of all targets that are not real in this file.
func LocalEffects() Scope { return outbox.LocalEffects() }

// NoEffects is [outbox.NoEffects].
func NoEffects() Scope { return outbox.NoEffects() }

// RealTarget is the scope of one real target. See [outbox.RealTarget].
func RealTarget(name, address string) Scope { return outbox.RealTarget(name, address) }

// ClockSynchronised asks the kernel whether something keeps the clock right.
func ClockSynchronised() (bool, error) { return platform.ClockSynchronised() }

// Family is the target whose tickets a target takes: refund for refund.stripe, and any other name itself.
func Family(target string) string { return outbox.Family(target) }

// NewToken returns a fresh random token, 16 hex digits.
func NewToken() string { return outbox.NewToken() }

// Machine identifies this machine by the given name, or else by the system's id; "" if there is neither. See
// [outbox.Machine].
func Machine(name string) string { return outbox.Machine(name) }

// IsRefund reports whether tickets of a type give money back.
func IsRefund(ticketType string) bool { return outbox.IsRefund(ticketType) }

// IsOwnEffect reports whether a target's name or a ticket's type is that of an effect that an application has added.
func IsOwnEffect(effect string) bool { return outbox.IsOwnEffect(effect) }

// Shortened returns an id or another text as a list of tickets shows it: one of more than 4 KiB is cut, and says so.
func Shortened(text string) string { return outbox.Shortened(text) }

// IsShortened reports whether Shortened has cut a text, which then names nothing.
func IsShortened(text string) bool { return outbox.IsShortened(text) }

// MovesOrder reports whether a ticket's type or a name in the ledger is that of a refund or of stock.
func MovesOrder(effect string) bool { return outbox.MovesOrder(effect) }

// CheckEffectName refuses the name of an own effect that begins with a built-in one and a dot, such as refund.done.
func CheckEffectName(name string) error { return outbox.CheckEffectName(name) }

// TargetOf is the target of a built-in or configured effect, by its name in the ledger.
func TargetOf(ledgerType string) string { return outbox.TargetOf(ledgerType) }

// UsualKey returns the key that a shop's ticket would have if no other effect had taken it: "refund:ORD-1" for
// "refund:ORD-1%comanda". It returns any other key as it is.
func UsualKey(key string) string { return outbox.UsualKey(key) }

// Key builds an idempotency key: the prefix and its parts joined by colons, "inventory:ORD-1:SKU-9". See [outbox.Key].
func Key(prefix string, parts ...string) string { return outbox.Key(prefix, parts...) }

// Objections are all that there are, by their word.
func Objections() []Objection { return outbox.Objections() }

// TicketSubject is how the operator log names a ticket.
func TicketSubject(id int64) string { return outbox.TicketSubject(id) }

// IsRowFault reports whether err may be the fault of single rows or pages, so that other tickets can still be written.
func IsRowFault(err error) bool { return outbox.IsRowFault(err) }

// IsRowHeld reports whether err is the ErrBusy of a row that another client's open transaction holds on PostgreSQL.
func IsRowHeld(err error) bool { return outbox.IsRowHeld(err) }

// Address is how a target's URL is stored: see [outbox.Address].
func Address(target, raw string) string { return outbox.Address(target, raw) }

// Veil takes the secret path of an effect's address out of a text: see [outbox.Veil].
func Veil(effect, address, text string) string { return outbox.Veil(effect, address, text) }

// MissingAddresses lists the known targets that have an address in the file and none among addresses.
func MissingAddresses(known []Target, addresses []TargetAddress) (missing []string) {
	return outbox.MissingAddresses(known, addresses)
}

// IsStatus reports whether s is one of the six states of a ticket.
func IsStatus(s string) bool { return outbox.IsStatus(s) }

// RailCheck is [outbox.RailCheck] for a DB of this package. It is for one goroutine.
type RailCheck struct {
	DB    *DB
	check outbox.RailCheck
}

func (c *RailCheck) below() *outbox.RailCheck {
	c.check.DB = c.DB.outboxDB
	return &c.check
}

// WrongIndexes names the indexes that disagree with the table.
func (c *RailCheck) WrongIndexes(ctx context.Context) (names []string, err error) {
	return c.below().WrongIndexes(ctx)
}

// Rebuild makes the named indexes anew.
func (c *RailCheck) Rebuild(ctx context.Context, names []string) error {
	return c.below().Rebuild(ctx, names)
}

// ParkImpossible sends the tickets with impossible rows to review, and returns their ids.
func (c *RailCheck) ParkImpossible(ctx context.Context) (parked []int64, err error) {
	return c.below().ParkImpossible(ctx)
}

// ForgetEnded takes tickets off the list of skipped ones that have ended.
func (c *RailCheck) ForgetEnded(ctx context.Context) { c.below().ForgetEnded(ctx) }

// ErrUnkept is the error of a letter that is needless, since its target keeps no stock of the ticket's article.
var ErrUnkept = outbox.ErrUnkept

// Unkept is the ledger's word for the ticket of such a letter.
const Unkept = outbox.Unkept

// PastEveryGap returns those of the tickets that an application has added since the last catch-up. They need no MindGap.
func PastEveryGap(tx *Tx, tickets []int64) ([]int64, error) {
	return outbox.PastEveryGap(tx.outboxTx, tickets)
}

// RenewLease begins the lease of a ticket's claim again, unless the claim was lost.
func RenewLease(tx *Tx, c Claim, ticket int64) error {
	return outbox.RenewLease(tx.outboxTx, c, ticket)
}

// ReleaseParkedWith is DB.ReleaseParked, and also releases the tickets of some types whose payloads this process can decode.
// canDecode gets a read-only transaction.
func ReleaseParkedWith(ctx context.Context, db *DB, effects map[string]DeliveryMode, typed []string,
	canDecode func(tx *Tx, ticket int64) (bool, error)) (released int, err error) {
	decoders := map[string]outbox.Decoder{}
	for _, effectType := range typed {
		decoders[effectType] = func(tx *outbox.Tx, ticket int64) (isDecodable bool, err error) {
			err = withLayers(func(tx *Tx) (err error) {
				isDecodable, err = canDecode(tx, ticket)
				return err
			})(tx)
			return isDecodable, err
		}
	}
	return outbox.ReleaseParkedWith(ctx, db.outboxDB, effects, decoders)
}

// WordedFor returns a reason that speaks of a restore, or its counterpart if the gap began with a failover.
func WordedFor(promoted bool, why Why) Why { return outbox.WordedFor(promoted, why) }
