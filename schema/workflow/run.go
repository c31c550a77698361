package workflow

import "time"

// Run is what the planner knows of a run.
type Run struct {
	Input   string // JSON
	Tickets []Ticket
	Effects map[string]bool // those that are set up
	// AtLeastOnce has the effects with that delivery mode.
	AtLeastOnce map[string]bool
	// Repeatable has the steps whose children have only read, or used such effects. It is set only while the run is RollingBack.
	Repeatable map[string]bool
	// PrivateMembers names the members of Input that are personal data. Only those can change. See NewTicket.Private.
	PrivateMembers []string
	// CheckPayload returns why an effect would refuse a payload. nil accepts all.
	CheckPayload func(effect, payload string) error
	// Load reads the result and the element of a ticket that is Unread.
	Load   func(Ref) (result, element string, err error)
	Budget Budget
	// Now is what jq's now gives: the time on the clock by which tickets become due. The zero time means the machine's clock.
	Now time.Time
	// Crashes says that planning this run keeps killing the process. No payload is built then, and no expression runs.
	Crashes bool

	RollingBack bool // a step has failed earlier, or the run was cancelled. Only a pivot or an operator stops that
	Cancelled   bool
	// CancelRequested is a cancellation that awaits the outcome of a pivot. It lapses if the pivot is done.
	CancelRequested bool
	// PivotIsUnreached says that the pivot's open tickets are children of which nothing can have happened, so that request awaits none.
	PivotIsUnreached bool
	// Ending says that an operator has ended the run as it stands. It fails once its open tickets have ended.
	Ending bool

	// Held says that the database was restored, and no person has said yet how the run is to go on.
	Held bool
	// UnplannedInDoubt says that a database which was lost may have gone on with steps that have no ticket here.
	UnplannedInDoubt bool
	// MayLackSignals says that the application has yet to repeat the signals which that database had.
	MayLackSignals bool
	// LostPath is what the run has done in the file that a restore has replaced. Mostly it is nil.
	LostPath *Path
	// LostRow names a done ticket whose row is missing in the application's table comanda_tx_results. Mostly it is nil.
	LostRow *Ref
	// RerunWait is why a rerun that has kept steps must not go forward. Mostly it is the zero value.
	RerunWait Wait

	Key        string
	FailedStep string // as the plan that began its rollback has said
	// PastDeadline says that CancelRequested comes from the deadline, which spares a run whose steps have all ended.
	PastDeadline bool
	// Signals has the data of the signals that no step has taken yet, by name. The name "" is the ticket behind CancelRequested.
	Signals map[string]string
	// LoadFailure reads why a step has a ticket that has not happened.
	LoadFailure func(step string) (Failure, error)
	// Mask hides the personal data that results bring into the JSON of the output. It may be nil.
	Mask func(string) string
	// InputIsPrivate says that any part of Input may be personal data, since an expression has built it from some.
	InputIsPrivate bool

	Workflows   map[string]bool // those that are set up
	Parent      *Parent         // nil unless the run is a child
	Descendants int             // that the root of its tree has so far
	FirstKey    string          // of its chain; "" in the first run
	Queued      bool            // it waits for its turn, under Exclusive or MaxRuns
	Dropped     bool            // Exclusive has cancelled it

	LacksLimitValue bool // it is queued under MaxRuns, and no plan has given its LimitValue yet
	LacksPlace      bool // it has freed its place under MaxRuns
	ChildrenAreIdle bool // under MaxRuns: each descendant waits for a cause that FreesPlace, and has no open ticket

	ForChain      map[string]bool // those of Signals that name the first key of its chain, or a key before a rerun
	Stalled       bool            // its plans have said AwaitsOutcome for an hour
	CancelledLate bool            // a cancellation has come after a failure had begun its rollback
}

func (r Run) mayGoForward() bool {
	waits := r.standsStill() || r.Queued || r.RerunWait.Cause != ""
	return !waits && !r.RollingBack && !r.Ending
}

// standsStill reports whether the run's record may be wrong, so that only an operator can give it a direction.
func (r Run) standsStill() bool { return r.Held || r.LostRow != nil }

// Ref names a ticket within its run.
type Ref struct {
	Step string
	Item int // the index of its element; 0 in a step without Each
	Undo bool
}

// Ticket is one ticket of a run, or the note that a step needs none.
type Ticket struct {
	Ref
	Status  Status
	Result  string // JSON; "" if it is missing
	Element string // its .item as JSON, if its step has an Undo or a FailWhen
	Unread  bool   // those two are left to Run.Load
	// HadNoContent says that its result is missing since a 204 has answered a repeat, which may leave out the first response.
	HadNoContent bool

	Acknowledged bool // an operator has seen it done, and has cancelled the run or continued its rollback
	Known        bool // its outcome needs no WaitsUncompensated: it came before the cancellation, or an operator has seen it
	IsBlocked    bool // its service can't finish it until an operator acts there
	IsStale      bool // a refresh has changed the expression of its payload
	IsLost       bool // it was done, and counts as Discarded since an operator has confirmed the loss of its row
	Elements     int  // of a ticket that a rerun has kept: how many its step had in the earlier run
	Verdict      Verdict
	Child        Outcome // "" unless it has started a run
	KeptFromKey  string  // of a ticket that a rerun has kept: the key of the run that has done it

	// These are about its child and the runs below that, and are set only while its own run is RollingBack.
	HasDonePivot      bool
	ChildUndidUnasked bool // one has rolled back a step that no operator had acknowledged

	awaitsRetry bool // it is Refused, and has not failed its step: see Step.OnRejection
}

// Status is a ticket's state, as far as it matters to the planner.
type Status string

// The states of a ticket.
const (
	Unsent    Status = "unsent"    // it waits for a relay, and has had no effect
	InFlight  Status = "in_flight" // a relay is sending it, or finding out what has become of a send
	InDoubt   Status = "in_doubt"  // a person must say whether it has happened
	Parked    Status = "parked"    // it has not happened, and a person must retry or discard it
	Refused   Status = "refused"   // by its service, and no earlier send is in doubt
	Discarded Status = "discarded" // it has not happened, and never will
	Done      Status = "done"
	DoneLate  Status = "done_late" // it was discarded, and has turned out to have happened
	Abandoned Status = "abandoned" // it may have happened, and its run has stopped without finding out
	Skipped   Status = "skipped"   // no ticket: When gave false or null
	Empty     Status = "empty"     // no ticket: Each gave no element
	Waiting   Status = "waiting"   // no ticket yet: the step waits for its signal
	TimedOut  Status = "timed_out" // no ticket: the signal has not come in time
)

// State is the state of a run. These words are stored, and shown by the API.
type State string

// The states of a run.
const (
	Running     State = "running"
	RollingBack State = "rolling_back"
	Completed   State = "completed"
	Failed      State = "failed"      // without a rollback, since nothing can be undone, or an operator has ended the run
	RolledBack  State = "rolled_back" // after a step has failed
	Cancelled   State = "cancelled"   // and rolled back
)

// Ended reports whether nothing more is to be done. A success that is learnt late takes a rollback up again.
func (s State) Ended() bool { return s != Running && s != RollingBack }

// Plan is what a run does next.
type Plan struct {
	State      State
	FailedStep string // the first step that has failed, or ""
	Incomplete bool   // a person has discarded an undo, or has had that of a partly lost child skipped

	IsPartial      bool // the run is to be planned again, as when its new payloads have left no memory for further ones
	RebuildIsOwed  bool // some private tickets could not be compared with the current personal data
	DeadlineLapses bool // its definition has one, and a pivot is done
	AwaitsOutcome  bool // the run has stopped, and can't end before a step in flight has

	LimitValue *string // of MaxRunsBy, or "" without that; nil unless the run has lacked it
	IsIdle     bool    // the run needs no place under MaxRuns until an operator acts
	Requeues   bool    // the run LacksPlace, and needs one to go on

	Refreshed []NewTicket // stale tickets that have had no effect, with their new payloads

	Add      []NewTicket
	Rebuild  []NewTicket // private tickets that exist, with their current payloads
	Outdated []Ticket    // unsent private tickets that can't be rebuilt, and need an operator
	Pass     []Ticket    // steps that are Skipped or Empty
	Discard  []Ticket
	Abandon  []Ticket // to be discarded although they may have happened
	Wait     Wait     // the zero value unless a person is needed

	Departures []Departure // the run must be held, since it would leave its LostPath there

	Judged      []Ticket // done tickets with their new verdicts
	SignalSteps []SignalStep
	Untaken     map[string]Untaken // the signals that become dead letters, by name
	Ignored     []string           // the names of the signals that are done although no step takes them
	Output      string             // JSON, if the run is completed and its definition has an Output
	OnEnd       *EndTicket         // nil unless the run has ended and its definition has an OnEnd
	Next        *NewTicket         // starts the next run of its chain; mostly nil
	Outcome     Outcome            // of a child
	Result      string             // of a completed child, for its parent's step; "" if it is missing

	// Err is the error of the context or of Run.Load, or ErrOverBudget. The other fields mean nothing then.
	Err error
}

// NewTicket is a ticket that a plan adds.
type NewTicket struct {
	Ref
	Effect    string
	Payload   string // JSON
	Element   string // see Ticket
	Delay     time.Duration
	NotBefore time.Time // in place of Delay; it may have passed
	Parallel  int       // as in its Step

	RefusalIsFinal bool // so no person may retry it after one, unless the run has passed a pivot and needs the step
	Pivot          bool // its step is one
	Private        bool // its payload, element and result may hold personal data
	StartsChild    bool // Effect is a workflow
}

// Wait is why a run needs a person.
type Wait struct {
	Cause  WaitCause
	Ref           // of the ticket or the step that is the cause; the zero value for the run's output
	Detail string // jq's message, or the name of an effect

	lacksMember bool // see isOfMember and MismatchError
}

// WaitCause is the kind of a Wait. These words are stored, and shown by the API.
type WaitCause string

// The causes for which a run needs a person.
const (
	WaitsRestored      WaitCause = "restored"       // continue it, or cancel it
	WaitsInDoubt       WaitCause = "in_doubt"       // resolve the ticket
	WaitsParked        WaitCause = "parked"         // retry or discard the ticket
	WaitsRefused       WaitCause = "refused"        // likewise
	WaitsMissingResult WaitCause = "missing_result" // supply the ticket's result
	WaitsExpression    WaitCause = "expression"     // fix the expression and have the run take it, or cancel the run
	WaitsMemory        WaitCause = "memory"         // start with more memory, or as for WaitsExpression
	WaitsCrashes       WaitCause = "crashes"        // its plan kills the process: remove the cause and continue the run, or as for WaitsExpression
	WaitsNoEffect      WaitCause = "no_effect"      // set the effect up
	WaitsKeyTaken      WaitCause = "key_taken"      // another ticket has the key of a step: cancel the run
	WaitsIrreversible  WaitCause = "irreversible"   // a step without an undo is done: continue the rollback, or end the run
	WaitsLatePivot     WaitCause = "late_pivot"     // a pivot has stopped the rollback: continue the run forward, or end it
	WaitsCatchUp       WaitCause = "catch_up"       // a rollback must know whether a lost database had a signal: repeat the signals, and catch up
	WaitsChild         WaitCause = "child"          // a descendant needs the person, and has the cause
	WaitsChildFailed   WaitCause = "child_failed"   // a child has ended without completing: continue the run without it, or supply its result
	WaitsTreeLimit     WaitCause = "tree_limit"     // a step's children would exceed MaxDescendants: as for WaitsExpression
	WaitsLostRow       WaitCause = "lost_row"       // a done step lacks its row in comanda_tx_results: continue, or cancel and name it

	WaitsDefinition  WaitCause = "definition_changed" // today's definition does not fit a rerun's kept steps: continue or cancel it
	WaitsLateSuccess WaitCause = "late_success"       // a step that a rerun has not kept has turned out done in the earlier run: likewise

	WaitsStalled       WaitCause = "stalled"       // a stopped run has awaited a step for an hour: wait on, or resolve the ticket
	WaitsBlocked       WaitCause = "blocked"       // the service of an undo needs an operator: act there, and the run goes on by itself
	WaitsUncompensated WaitCause = "uncompensated" // the run has ended, and steps stay done: put them right by hand, and dismiss it
)

// IsOfExpression reports whether a step's expressions could not give it its tickets, so that other ones may help.
func (c WaitCause) IsOfExpression() bool {
	return c == WaitsExpression || c == WaitsMemory || c == WaitsCrashes || c == WaitsTreeLimit
}
