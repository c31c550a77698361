package printing

import (
	"context"
	"errors"
	"net/http"
	"time"

	"comanda/handlers/till/paper"
	"comanda/schema/till"
)

// Subject names a paper. One of its first three fields is set.
type Subject struct {
	Number     string // of an entry
	CustomerID string // of an account
	IsTest     bool
	Cashier    string // who asks for the paper of an entry, if that is a cashier; see till.Entry.BlindFor

	IsCopy bool        // of an entry; the spooler decides it
	Header http.Header // of the request, whose language the paper has if the letterhead names none
}

// Papers builds the document of a subject.
type Papers func(ctx context.Context, subject Subject) (paper.Document, error)

// Wish is what the request for an act has asked of the till's printer.
type Wish struct {
	Paper  bool
	Drawer bool
	At     time.Time // when the request arrived; the job expires by it, so that a slow commit opens no drawer
	Header http.Header
}

// State is how a job stands. All but Pending and Done say why it has failed.
type State string

// The states.
const (
	Pending   State = "pending"
	Done      State = "done"
	NoPaper   State = "no_paper"
	CoverOpen State = "cover_open"
	Stopped   State = "stopped"     // the printer is offline for another reason
	Away      State = "away"        // it can't be connected to or opened
	Stalled   State = "stalled"     // it does not take the bytes
	Busy      State = "busy"        // earlier jobs have filled the queue, or this one's time
	NoAccess  State = "no_access"   // the server's user may not open the device
	Refused   State = "bad_address" // the address is no printer's
	NoPrinter State = "no_printer"  // the till has none
	Failed    State = "failed"      // the log has the cause
)

// Error makes a failed state an error.
func (s State) Error() string { return string(s) }

func stateOf(err error) State {
	if err == nil {
		return Done
	}
	state := Failed
	errors.As(err, &state)
	return state
}

// Result is what became of a job.
type Result struct {
	ID           string `json:"id"`
	State        State  `json:"state"`
	IsCopy       bool   `json:"copy"`
	PaperFailed  bool   `json:"paper_failed"`          // a paper was asked for, and may be missing or incomplete
	DrawerFailed bool   `json:"drawer_failed"`         // the act needs the till's drawer, which may have stayed shut
	Unprintable  string `json:"unprintable,omitempty"` // characters that were printed as question marks

	IsSilent bool `json:"-"` // the printer answers no status query
}

// job is the work of one request.
type job struct {
	id          string
	till        string
	subject     *Subject // nil without a paper
	needsDrawer bool
	mayKick     bool
	askedAt     time.Time

	hasOriginal bool          // its entry has not been printed yet; the spooler's lock guards it
	done        chan struct{} // is closed when result is final
	result      Result
}

// HasPaper reports whether an entry of a kind may go to a receipt printer. A void must not pass for a receipt, and a
// correction may hold a cost, which no cashier sees.
func HasPaper(kind till.Kind) bool { return kind != till.Void && kind != till.Correction }

// needsDrawer reports whether a cashier has to reach into the drawer for an entry.
func needsDrawer(e till.Entry) bool {
	if e.Kind.IsMemo() {
		return e.Kind == till.DrawerOpened
	}
	movesCash := !e.By(till.Cash).IsZero() || !e.Change.IsZero()
	return movesCash || e.Kind == till.Closing
}
