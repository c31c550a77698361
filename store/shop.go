package store

import (
	"time"

	"comanda/schema/book"
	"comanda/store/internal/shop"
)

// The types of package shop. They are documented there.
type (
	Bucket         = shop.Bucket
	Class          = shop.Class
	ClockDoubt     = shop.ClockDoubt
	Copies         = shop.Copies
	Credit         = shop.Credit
	CreditChange   = shop.CreditChange
	CreditLine     = shop.CreditLine
	Customer       = shop.Customer
	CustomerCredit = shop.CustomerCredit
	Decision       = shop.Decision
	Delivery       = shop.Delivery
	DeliveryCount  = shop.DeliveryCount
	Details        = shop.Details
	Entry          = shop.Entry
	Event          = shop.Event
	Garbled        = shop.Garbled
	GivenBack      = shop.GivenBack
	HeldCause      = shop.HeldCause
	JSON           = shop.JSON
	KnownDecision  = shop.KnownDecision
	KnownLimit     = shop.KnownLimit
	KnownMovement  = shop.KnownMovement
	KnownSale      = shop.KnownSale
	LeftLine       = shop.LeftLine
	Letterhead     = shop.Letterhead
	SetUp          = shop.SetUp
	Limit          = shop.Limit
	ListPage       = shop.ListPage
	ListState      = shop.ListState
	Listing        = shop.Listing
	DisputeNote    = shop.DisputeNote
	MoneyAct       = shop.MoneyAct
	MoneyResult    = shop.MoneyResult
	NewPart        = shop.NewPart
	News           = shop.News
	OpenOrder      = shop.OpenOrder
	Order          = shop.Order
	Part           = shop.Part
	PartLine       = shop.PartLine
	PartRefusal    = shop.PartRefusal
	PartResult     = shop.PartResult
	Pruned         = shop.Pruned
	PrunedTicket   = shop.PrunedTicket
	Questioned     = shop.Questioned
	RecordsWait    = shop.RecordsWait
	ReadCause      = shop.ReadCause
	ReadTrouble    = shop.ReadTrouble
	Records        = shop.Records
	RecordState    = shop.RecordState
	RecordWish     = shop.RecordWish
	Recheck        = shop.Recheck
	StandingRefund = shop.StandingRefund
	Refused        = shop.Refused
	RefusedBody    = shop.RefusedBody
	Rule           = shop.Rule
	ShopBooks      = shop.ShopBooks
	ShopStock      = shop.ShopStock
	Sale           = shop.Sale
	Proposal       = shop.Proposal
	OrderName      = shop.OrderName
	Source         = shop.Source
	Terms          = shop.Terms
	Text           = shop.Text
	Unclassified   = shop.Unclassified
	Wait           = shop.Wait
	Waiter         = shop.Waiter
)

// The constants of package shop. They are documented there.
const (
	MaybeTwice          = shop.MaybeTwice
	MoneyAction         = shop.MoneyAction
	CauseGivenBack      = shop.CauseGivenBack
	ClockUnsynchronised = shop.ClockUnsynchronised
	ClockBeforeBuild    = shop.ClockBeforeBuild
	ClockBehindFile     = shop.ClockBehindFile
	EntryOrder          = shop.EntryOrder
	EntryReturn         = shop.EntryReturn
	EntryPayment        = shop.EntryPayment
	EntryCharge         = shop.EntryCharge
	EntryCorrection     = shop.EntryCorrection
	ModeOrder           = shop.ModeOrder
	ModeAccount         = shop.ModeAccount
	ModeBook            = shop.ModeBook
	DeliveryWaiting     = shop.DeliveryWaiting
	DeliveryDecided     = shop.DeliveryDecided
	DeliveryKnown       = shop.DeliveryKnown
	DeliverySkipped     = shop.DeliverySkipped
	DeliveryHeld        = shop.DeliveryHeld
	DeliveryGone        = shop.DeliveryGone
	DeliveryNews        = shop.DeliveryNews
	DeliverySplit       = shop.DeliverySplit
	DeliveryAside       = shop.DeliveryAside
	DeliveryClosed      = shop.DeliveryClosed
	ByWebhook           = shop.ByWebhook
	ByPull              = shop.ByPull
	LongestRecheckWait  = shop.LongestRecheckWait
	FailedLater         = shop.FailedLater
	Forgotten           = shop.Forgotten
	PaperPage           = shop.PaperPage
	PaperRoll           = shop.PaperRoll
	PaperNarrowRoll     = shop.PaperNarrowRoll
	RefusedBytes        = shop.RefusedBytes
	AwaitsCatchUp       = shop.AwaitsCatchUp
	SaleHeld            = shop.SaleHeld
	SaleDecided         = shop.SaleDecided
	SaleClosed          = shop.SaleClosed
	SaleGone            = shop.SaleGone
	NoList              = shop.NoList
	ListRead            = shop.ListRead
	ListBehind          = shop.ListBehind
	ListWanted          = shop.ListWanted
	ListReading         = shop.ListReading
	ReadDenied          = shop.ReadDenied
	ReadNoList          = shop.ReadNoList
	ReadFailed          = shop.ReadFailed
	ReadLate            = shop.ReadLate
	NoRecords           = shop.NoRecords
	RefundRecords       = shop.RefundRecords
	WholeRecords        = shop.WholeRecords
	RecordsWanted       = shop.RecordsWanted
	RecordsReading      = shop.RecordsReading
	RecordsRead         = shop.RecordsRead
	RecordsFailed       = shop.RecordsFailed
	SlowRecords         = shop.SlowRecords
)

// The errors of package shop. They are documented there.
var (
	ErrAtTill      = shop.ErrAtTill
	ErrTillsID     = shop.ErrTillsID
	ErrCannotEnter = shop.ErrCannotEnter
	ErrEntryReused = shop.ErrEntryReused
	ErrForwarded   = shop.ErrForwarded
	ErrNoPayment   = shop.ErrNoPayment
	ErrNotOwed     = shop.ErrNotOwed
	ErrReport      = shop.ErrReport
	ErrShopNamed   = shop.ErrShopNamed
	ErrUnpaid      = shop.ErrUnpaid
	ErrUnreadable  = shop.ErrUnreadable
)

// WhereEventOf is the condition that finds an order's events by index. See [shop.WhereEventOf].
func WhereEventOf(id string) string { return shop.WhereEventOf(id) }

// WhereEffectOf is WhereEventOf for the ledger and external_effects_log.
func WhereEffectOf(id string) string { return shop.WhereEffectOf(id) }

// RefundPayload is the payload of a refund; amount is exact decimal text with the currency's decimals.
func RefundPayload(amount, currency string) string { return shop.RefundPayload(amount, currency) }

// AddSigned adds signed decimal texts exactly. See [shop.AddSigned].
func AddSigned(amounts ...string) (string, error) { return shop.AddSigned(amounts...) }

// Negated turns the sign of a decimal text.
func Negated(amount string) string { return shop.Negated(amount) }

// SignOf is -1, 0 or 1 for a decimal text.
func SignOf(amount string) int { return shop.SignOf(amount) }

// DeliveryStates are all of them.
func DeliveryStates() []string { return shop.DeliveryStates() }

// Fold returns the form in which names are compared: without letter case, accents, invisible characters and extra
// spaces. See [comanda/schema/fold.Name].
func Fold(text string) string { return shop.Fold(text) }

// StoppedBy reports whether its order's statement keeps a ticket from leaving.
func StoppedBy(t Ticket, s book.Statement) bool { return shop.StoppedBy(t, s) }

// Page takes the rows of a list that was asked for limit+1, and returns those to show and whether more follow. See
// [shop.Page].
func Page[T any](rows []T, limit int) (page []T, more bool) { return shop.Page(rows, limit) }

// ByShop is the ledger's word for a movement of stock that the order's own shop has made: at its checkout, or with a refund.
const ByShop = shop.ByShop

// RecordRoute begins refs.gateway of a ticket of the type TicketRecord. The name of its order's source follows.
const RecordRoute = shop.RecordRoute

// Moments are the values of Rule.On: an effect's name in the ledger, and a stage of one of its tickets.
func Moments() []string { return shop.Moments() }

// NewClockDoubt asks DB.ClockSynchronised, the date of the build (the zero time where that is not known) and the file.
func NewClockDoubt(db *DB, built time.Time) *ClockDoubt { return shop.NewClockDoubt(db.shopDB, built) }
