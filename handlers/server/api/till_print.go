package api

import (
	"context"
	"net/http"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/handlers/till/printing"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// awaitJobFor is how long a request waits for the end of a print job. The till's page gives a request 8 seconds.
const awaitJobFor = 5 * time.Second

// printWishKey names a request's printing.Wish in its context.
const printWishKey = "print wish"

// notePrintWish reads ?paper= and ?drawer= of an act. They are no part of the body, so they change no digest, and a
// request without either does not reach the printer.
func notePrintWish(c echo.Context) error {
	if !c.QueryParams().Has("paper") && !c.QueryParams().Has("drawer") {
		return nil
	}
	paper, err := flagAsked(c, "paper")
	if err != nil {
		return err
	}
	drawer, err := flagAsked(c, "drawer")
	if err != nil {
		return err
	}
	c.Set(printWishKey, printing.Wish{Paper: paper, Drawer: drawer, At: time.Now(), Header: c.Request().Header.Clone()})
	return nil
}

// answerAct answers an act at a till: 201 with a new entry, and 200 with a repeated or previewed one. Only a new entry goes
// to the printer, and the store makes each new exactly once.
func (s *Service) answerAct(c echo.Context, preview bool, out journal.Outcome, answer any, err error) error {
	isNew := err == nil && !preview && !out.Repeat
	wish, hasWish := c.Get(printWishKey).(printing.Wish)
	if isNew && hasWish && s.Printing != nil {
		s.Printing.Booked(out.Entry, wish)
	}
	return created(c, isNew, answer, err)
}

// tillPrinter is what a cashier may know of a printer.
type tillPrinter struct {
	HasPrinter bool `json:"printer"`
	HasDrawer  bool `json:"drawer"`
}

func (s *Service) printerOf(ctx context.Context, typedName string) (tillName string, _ tillPrinter, err error) {
	tillName, err = till.TillName(typedName)
	if err != nil {
		return tillName, tillPrinter{}, err
	}
	if s.Printing == nil {
		return tillName, tillPrinter{}, nil
	}
	printer, found, err := s.Printing.PrinterOf(ctx, tillName)
	return tillName, tillPrinter{HasPrinter: found, HasDrawer: printer.DrawerPin != 0}, err
}

// getTillPrinter is GET /api/till/printer?till=NAME.
func (s *Service) getTillPrinter(c echo.Context) error {
	_, printer, err := s.printerOf(c.Request().Context(), c.QueryParam("till"))
	return ok(c, printer, err)
}

// postPrintJob is POST /api/till/print-jobs.
func (s *Service) postPrintJob(c echo.Context) error {
	var asked struct {
		Till       string `json:"till"`
		Number     string `json:"number"`
		CustomerID string `json:"customer_id"`
	}
	err := readRequest(c, &asked)
	if err != nil {
		return err
	}
	if (asked.Number == "") == (asked.CustomerID == "") {
		return problem.BadRequest(`name one paper: an entry by "number", or an account by "customer_id"`)
	}
	ctx := c.Request().Context()
	tillName, printer, err := s.printerOf(ctx, asked.Till)
	if err != nil {
		return err
	}
	if !printer.HasPrinter {
		return problem.NotFound("this till has no receipt printer: the owner sets one under Settings")
	}

	subject := printing.Subject{Number: asked.Number, CustomerID: asked.CustomerID, Header: c.Request().Header.Clone()}
	if visitor := access.VisitorOf(c); visitor.IsCashier() {
		subject.Cashier = visitor.Name()
	}
	err = s.DB.View(ctx, func(tx *outbox.Tx) error { return findSubject(tx, &subject) })
	if err != nil {
		return err
	}
	return s.answerJob(c, http.StatusCreated, s.Printing.Print(tillName, subject))
}

// findSubject refuses a subject that has no paper, and writes its number as the entry has it.
func findSubject(tx *outbox.Tx, subject *printing.Subject) error {
	if subject.CustomerID != "" {
		_, found, err := shop.In(tx).Customer(subject.CustomerID)
		if err != nil {
			return err
		}
		if !found || subject.CustomerID == shop.Forgotten {
			return problem.NotFound("no customer has this id")
		}
		return nil
	}
	entry, found, err := journal.In(tx).TillEntry(subject.Number)
	if err != nil {
		return err
	}
	if !found || !printing.HasPaper(entry.Kind) {
		return problem.NotFound("no receipt has this number")
	}
	subject.Number = entry.Number.String()
	return nil
}

// getPrintJob is GET /api/till/print-jobs/{id}.
func (s *Service) getPrintJob(c echo.Context) error { return s.answerJob(c, http.StatusOK, pathID(c)) }

var errUnknownJob = problem.NotFound("this server knows no such print job: it keeps only the latest, and none across a restart")

func (s *Service) answerJob(c echo.Context, status int, id string) error {
	if s.Printing == nil {
		return errUnknownJob
	}
	ctx, cancel := context.WithTimeout(c.Request().Context(), awaitJobFor)
	defer cancel()
	result, found := s.Printing.Await(ctx, id)
	if !found {
		return errUnknownJob
	}
	return httpjson.Write(c, status, result)
}
