package outbox

import "fmt"

// Ground is a reason for which a process claims no ticket.
type Ground int

// The grounds.
const (
	NotGrounded           Ground = iota
	GroundHeld                   // the file was restored with a hold
	GroundForeign                // it is another machine's
	GroundUnconfirmedCopy        // it is a copy of a stopped file, which may have been moved or restored
	GroundUnrecordedCopy         // it is a copy whose epoch could not be written
	GroundUnrecordedDump         // likewise, for a database that was loaded from a dump
	GroundFailover               // a failover has lost acknowledged orders
)

// Grounding is a Ground with the error behind it, if there is one.
type Grounding struct {
	Ground Ground
	Err    error
}

// String is the English sentence; "" for a process that may claim.
func (g Grounding) String() string {
	switch g.Ground {
	case GroundHeld:
		return OnHold
	case GroundForeign:
		return NotAdopted
	case GroundUnconfirmedCopy:
		return UnconfirmedCopy
	case GroundUnrecordedCopy:
		return fmt.Sprintf("this file is a copy, and that could not be recorded, so its relay is off: mend the cause and restart (%v)", g.Err)
	case GroundUnrecordedDump:
		return "this database was loaded from a dump and its epoch could not be begun, so the relay is off: mend the cause in the log, and restart comanda"
	case GroundFailover:
		return fmt.Sprint(g.Err)
	}
	return ""
}

// Grounding says why this process claims no ticket. It does not block.
func (d *DB) Grounding() Grounding {
	if FailedOver(d) {
		return Grounding{Ground: GroundFailover, Err: d.Damage()}
	}
	if g := d.grounded.Load(); g != nil {
		return *g
	}
	return Grounding{}
}

// IsGrounded reports whether there is such a reason.
func (d *DB) IsGrounded() bool { return d.Grounding().Ground != NotGrounded }

// Grounded is the sentence of Grounding.
func (d *DB) Grounded() string { return d.Grounding().String() }

// Held reports whether the file was restored with a hold, and has not been adopted. Beyond being grounded, its process
// must make no connection, change no backup and take no order.
func (d *DB) Held() bool { return d.Grounding().Ground == GroundHeld }

// Unadopted is the sentence of UnadoptedFor.
func (d *DB) Unadopted() string { return UnadoptedFor(d).String() }

// UnadoptedFor is Grounding without a failover's loss, which Damage tells.
func UnadoptedFor(db *DB) Grounding {
	if db.OnServer() && db.Damage() != nil {
		return Grounding{}
	}
	return db.Grounding()
}
