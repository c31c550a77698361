package api

import (
	"context"
	"net/http"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/triage"
	"comanda/handlers/till/printing"
	"comanda/store"
)

// Service holds what the routes need. server.Options describes the fields that it has too. DB, Director, Gate, Inbox,
// ClockDoubt and Now must be set.
type Service struct {
	DB           *store.DB
	Director     *triage.Director // previews and books the till's sales
	Gate         *access.Gate     // checks the PINs of a switch of users and of an approval
	Inbox        Inbox
	Printing     *printing.Spooler
	Rules        *classify.Rules
	RunRelay     func(context.Context) (RelayRun, error)
	TargetNames  []string
	LedgerTypes  map[string]string
	CheckPayload func(effectType, payload string) error
	Verbatim     func(effectType string) bool
	Graph        any
	ClockDoubt   func(context.Context) string
	Now          func() time.Time
	Zone         *time.Location
	Waiters      store.RunWaiters // the requests that wait for a run or a step
}

// Inbox is what the routes need of package inbox, which decides the messages of connected shops.
type Inbox interface {
	Names() []string             // of the sources that have a mapping
	TicketSourceNames() []string // those of them that have tickets
	Wake()                       // tells it that a message waits
}

// ok answers 200 with v, or returns err.
func ok(c echo.Context, v any, err error) error {
	if err != nil {
		return err
	}
	return httpjson.Write(c, http.StatusOK, v)
}

// MaxWaiters is how many requests may wait for runs at once. It leaves connections for the requests that bring the signals.
const MaxWaiters = 1024
