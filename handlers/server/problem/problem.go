// Package problem turns errors into the responses of RFC 9457, for the webhooks and the API alike.
package problem

import (
	"context"
	"errors"
	"net/http"
	"strconv"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/triage"
	"comanda/handlers/text/strictjson"
	"comanda/schema/health"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Unsigned names the one response to every signature that is missing or wrong.
const Unsigned = "unsigned"

// Problem is an error as the client is told it, RFC 9457. The cause goes to the log and nowhere else.
type Problem struct {
	Status  int
	Name    string // the last part of type: "/problems/NAME"
	Detail  string
	Reason  string        // not-now: "busy", "disk-full", "disk", "database", "schema", "setup", "restore" or "credit"
	State   string        // conflict: the state that stands in the way
	Faults  []order.Fault // invalid-order, invalid-credit
	Refusal *till.Refusal // the till's, with what a page needs to say it in another language
	// RetryAfter is in seconds; 0 sends no such header.
	RetryAfter int
	// MaybeKept marks the one not-now after which the request may have taken effect.
	MaybeKept bool

	cause error
}

// Error is for the log: it names the cause too.
func (p *Problem) Error() string {
	if p.cause != nil {
		return p.Name + ": " + p.Detail + ": " + p.cause.Error()
	}
	return p.Name + ": " + p.Detail
}

// Unwrap returns the cause.
func (p *Problem) Unwrap() error { return p.cause }

// WithCause gives p the error behind it, and returns p.
func WithCause(p *Problem, cause error) *Problem {
	p.cause = cause
	return p
}

// Titles are the same for every occurrence of a problem, as RFC 9457 wants it.
var Titles = map[string]string{
	"bad-json":           "The body is not JSON",
	"duplicate-key":      "A key stands twice",
	"too-large":          "The body is too large",
	Unsigned:             "The request is not signed",
	"not-json":           "The body is not application/json",
	"invalid-order":      "The order is not valid",
	"invalid-credit":     "The credit limit is not valid",
	"event-id-reused":    "The event id was used for another order",
	"not-now":            "Not now, send it again",
	"not-found":          "Not found",
	"method-not-allowed": "The method is not allowed here",
	"bad-request":        "The request is not understood",
	access.LoginRequired: "A login or a token is needed",
	access.Forbidden:     "The role is not enough",
	access.CrossOrigin:   "The request came from another origin",
	"foreign-host":       "The request was meant for another server",
	"conflict":           "The state does not allow it",
	"internal":           "A defect in comanda",
}

// NotFound is a 404.
func NotFound(detail string) *Problem {
	return &Problem{Status: http.StatusNotFound, Name: "not-found", Detail: detail}
}

// BadRequest is a 400.
func BadRequest(detail string) *Problem {
	return &Problem{Status: http.StatusBadRequest, Name: "bad-request", Detail: detail}
}

// NotNow is a 503 that asks the client to retry after some seconds. cause may be nil.
func NotNow(reason string, retryAfter int, detail string, cause error) *Problem {
	return &Problem{Status: http.StatusServiceUnavailable, Name: "not-now", Reason: reason,
		RetryAfter: retryAfter, Detail: detail, cause: cause}
}

// Of translates errors of the store, of access and of echo for the client. Any other error is a defect.
func Of(err error) *Problem {
	var p *Problem
	var fromEcho *echo.HTTPError
	var refused *access.Refusal
	var atTill *till.Refusal
	switch {
	case errors.As(err, &p):
		return p
	case errors.As(err, &refused) && refused.Name == access.NotSetUp:
		return NotNow("setup", 60, refused.Detail, nil)
	case errors.As(err, &refused):
		return &Problem{Status: refused.Status, Name: refused.Name, Detail: refused.Detail}
	case errors.As(err, &fromEcho):
		return echoProblem(fromEcho)
	case errors.Is(err, shop.ErrForwarded):
		return &Problem{Status: http.StatusUnprocessableEntity, Name: "invalid-order", Detail: shop.ErrForwarded.Error(),
			Faults: []order.Fault{{Pointer: "/order_id", Detail: "must not begin with the name of a box and a colon"}}}
	case errors.Is(err, shop.ErrTillsID):
		return &Problem{Status: http.StatusUnprocessableEntity, Name: "invalid-order", Detail: shop.ErrTillsID.Error(),
			Faults: []order.Fault{{Pointer: "/order_id", Detail: "must not be the id of a sale of comanda's own till, and neither may event_id"}}}
	case errors.As(err, &atTill):
		return tillProblem(atTill)
	case errors.Is(err, outbox.ErrNotFound):
		return NotFound("there is no such row")
	case errors.Is(err, db.ErrUnknownOutcome):
		p = NotNow(diskReason(err), 1, "the commit failed and may have been kept or not; send it again: if it was kept the answer will be duplicate", err)
		p.MaybeKept = true
		return p
	case db.FromServer(err):
		return serverProblem(err)
	case errors.Is(err, db.ErrFull):
		return NotNow("disk-full", 30, "the disk is full; nothing was kept", err)
	case errors.Is(err, db.ErrDamaged):
		return NotNow("disk", 30, "the file is damaged and takes no orders; nothing was kept, and /readyz says what to do", err)
	case errors.Is(err, db.ErrMoved):
		return NotNow("disk", 30, "the file was removed, moved or replaced under the running server; nothing was kept", err)
	case errors.Is(err, db.ErrOtherSchema):
		return NotNow("schema", 30, "a newer comanda has brought the file up to date under the running server; nothing was kept", err)
	case errors.Is(err, db.ErrBusy):
		return NotNow("busy", 1, "another program holds the file; nothing was kept", err)
	case errors.Is(err, db.ErrTooLong):
		return NotNow("busy", 5, "reading took too long and was given up, so that orders are not held up; ask for less at once", err)
	case errors.Is(err, db.ErrClosed):
		return NotNow("busy", 5, "the server is stopping; nothing was kept", err)
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return NotNow("busy", 1, "the request ended before its turn came; nothing was kept", err)
	case db.IsDiskFault(err):
		return NotNow("disk", 5, "the disk or the file is at fault; nothing was kept", err)
	}
	return &Problem{Status: http.StatusInternalServerError, Name: "internal",
		Detail: "something went wrong inside comanda; its log has the details under this request id", cause: err}
}

// OfTriage gives the director's own errors their status. Other errors pass unchanged.
func OfTriage(err error) error {
	if bad, is := errors.AsType[*order.Problem](err); is {
		status := http.StatusBadRequest
		if bad.Type == "invalid-order" {
			status = http.StatusUnprocessableEntity
		}
		return &Problem{Status: status, Name: bad.Type, Detail: bad.Detail, Faults: bad.Faults}
	}
	if _, is := errors.AsType[triage.EventReusedError](err); is {
		return &Problem{Status: http.StatusUnprocessableEntity, Name: "event-id-reused",
			Detail: "this event_id was accepted before with another order; an event_id names one order for ever"}
	}
	switch {
	case errors.Is(err, triage.ErrNoCreditAnswer):
		return NotNow("credit", 5, "the credit check gave no answer; nothing was kept", err)
	case errors.Is(err, triage.ErrDecisionGone):
		return NotNow("busy", 1, "the standing decision is gone; nothing was kept", nil)
	}
	return err
}

func tillProblem(r *till.Refusal) *Problem {
	p := BadRequest(r.Why)
	if !r.Code.Invalid() {
		p = &Problem{Status: http.StatusConflict, Name: "conflict", State: string(r.Code), Detail: r.Why}
	}
	p.Refusal = r
	return p
}

// serverProblem words a fault of PostgreSQL. The error's own text names hosts and the role, and goes only to the log.
func serverProblem(err error) *Problem {
	const nothingKept = "; nothing was kept"
	switch {
	case errors.Is(err, db.ErrDamaged):
		return NotNow("disk", 30, "the database lacks acknowledged changes and takes no orders"+nothingKept+", and /readyz says what to do", err)
	case errors.Is(err, db.ErrFull):
		return NotNow("disk-full", 30, ServerFault(err).String()+nothingKept, err)
	}
	return NotNow(diskReason(err), 1, ServerFault(err).String()+nothingKept, err)
}

// ServerFault is the trouble behind an error of PostgreSQL.
func ServerFault(err error) health.Problem {
	switch {
	case errors.Is(err, db.ErrFull):
		return health.New(health.DatabaseFull, "")
	case errors.Is(err, db.ErrUnknownOutcome):
		return health.New(health.CommitUnconfirmed, "")
	case errors.Is(err, db.ErrAway):
		return health.New(health.DatabaseUnreached, "")
	case errors.Is(err, db.ErrBusy):
		return health.New(health.DatabaseBusy, "")
	}
	return health.New(health.DatabaseRefuses, "")
}

// diskReason is the reason behind a write that failed.
func diskReason(err error) string {
	switch {
	case errors.Is(err, db.ErrFull):
		return "disk-full"
	case errors.Is(err, db.ErrBusy) && !errors.Is(err, db.ErrAway):
		return "busy"
	case db.FromServer(err):
		return "database"
	}
	return "disk"
}

func echoProblem(err *echo.HTTPError) *Problem {
	switch err.Code {
	case http.StatusNotFound:
		return NotFound("there is nothing at this address")
	case http.StatusMethodNotAllowed:
		return &Problem{Status: err.Code, Name: "method-not-allowed", Detail: "the Allow header names the methods that this address knows"}
	}
	return &Problem{Status: http.StatusInternalServerError, Name: "internal",
		Detail: "something went wrong inside comanda; its log has the details under this request id", cause: err}
}

// challenges are the WWW-Authenticate values that RFC 9110 requires with a 401, by problem.
var challenges = map[string]string{Unsigned: "Standard-Webhooks", access.LoginRequired: access.Challenge}

// problemBody is the document of RFC 9457 with our members after the standard ones.
type problemBody struct {
	Type      string        `json:"type"`
	Title     string        `json:"title"`
	Status    int           `json:"status"`
	Detail    string        `json:"detail"`
	Reason    string        `json:"reason,omitempty"`
	MaybeKept bool          `json:"maybe_kept,omitempty"`
	State     string        `json:"state,omitempty"`
	Errors    []order.Fault `json:"errors,omitempty"`
	Refusal   *till.Refusal `json:"refusal,omitempty"`
	RequestID string        `json:"request_id"`
}

// Write is the one place where an error becomes an answer.
func Write(c echo.Context, p *Problem, requestID string) error {
	if c.Response().Committed {
		return nil // half an answer is out; the log line tells the rest
	}
	if opens := challenges[p.Name]; opens != "" {
		c.Response().Header().Set(echo.HeaderWWWAuthenticate, opens)
	}
	if p.RetryAfter > 0 {
		c.Response().Header().Set(echo.HeaderRetryAfter, strconv.Itoa(p.RetryAfter))
	}
	b, err := strictjson.Encode(problemBody{Type: "/problems/" + p.Name, Title: Titles[p.Name], Status: p.Status, Detail: p.Detail,
		Reason: p.Reason, MaybeKept: p.MaybeKept, State: p.State, Errors: p.Faults, Refusal: p.Refusal, RequestID: requestID})
	if err != nil {
		return err
	}
	b = append(b, '\n')
	c.Response().Header().Set(echo.HeaderContentLength, strconv.Itoa(len(b))) // so it is whole while the server still reads the body
	return c.Blob(p.Status, "application/problem+json", b)
}
