package outbox

import (
	"os"
	"sync/atomic"
	"time"

	"comanda/store/platform"
)

// The tests are a package of their own, since their fixtures import this one. These are the inner names that they need.
const (
	AloneAfter      = aloneAfter
	ClaimBytes      = claimBytes
	FloorsTrustedMS = floorsTrustedMS
	Handover        = handover
	ReviewAfter     = reviewAfter
	SQLUnaccounted  = sqlUnaccounted
	SlotWidth       = slotWidth
	TicketsAtOnce   = ticketsAtOnce
)

var (
	BegunIn          = begunIn
	HaltOf           = Scope.halt
	WriteWitnessLine = (*Holder).writeWitnessLine
)

func (c Claim) Until() time.Time           { return c.until }
func (h *Holder) Path() string             { return h.path }
func (h *Holder) File() *os.File           { return h.file }
func (h *Holder) Lock() platform.Lock      { return h.lock }
func (t Target) Credential() []byte        { return t.credential }
func (c *IndexCheck) Harmless() int64      { return c.harmless }
func (d *DB) FloorsChecked() *atomic.Int64 { return &d.floorsChecked }
func (d *DB) Unground()                    { d.grounded.Store(nil) }

func RealAt(address string) Target { return Target{Mode: "real", url: address} }
