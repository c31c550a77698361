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

// Service holds what the routes need. Fields that handlers.Options has too are described there; of those, DB, ClockDoubt
// and Now must be set.
type Service struct {
	DB           *store.DB
	Director     *triage.Director // books the till's sales
	Gate         *access.Gate     // checks PINs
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
	Waiters      store.RunWaiters
}

// Inbox decides the messages of connected shops.
type Inbox interface {
	Names() []string             // of the configured sources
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

// MaxWaiters leaves connections for the requests that bring the signals.
const MaxWaiters = 1024
