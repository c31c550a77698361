package home

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/wake"
)

// demoCheckoutView is the form that starts a checkout.
type demoCheckoutView struct {
	Form string // its id
}

// demoCheckoutPage is GET /demo/checkout: the buttons that start a run of the demo's workflow.
func (c *Pages) demoCheckoutPage(v *page.Visit) error {
	return v.Show(http.StatusOK, "demo_checkout", page.Sheet{Body: demoCheckoutView{Form: page.NewFormID()}})
}

var demoFormID = regexp.MustCompile(`^[A-Z0-9]{10}$`)

// startDemoCheckout is POST /demo/checkout. The same button of the same form starts one run, however often it is pressed.
func (c *Pages) startDemoCheckout(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	card := f.Get("card")
	isKnownCard := card == "good" || card == "declined" || card == "later"
	if !isKnownCard || !demoFormID.MatchString(f.Get("form")) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	cart := "cart-" + f.Get("form")
	start := outbox.NewTicket{AggregateID: cart, EffectType: "checkout", Payload: fmt.Sprintf(`{"card":%q}`, card), Key: "checkout:" + cart + ":" + card}

	ctx := v.Request().Context()
	var added outbox.Ticket
	err = c.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
		added, _, err = shop.Operator(tx).AddTicket(start, "demo")
		return err
	})
	if err != nil {
		return err
	}
	hasStarted, err := c.awaitDemoRun(ctx, added.ID)
	if err != nil {
		return err
	}
	if !hasStarted { // the visitor may have paused the workflow, which the ticket's page says
		return v.Back(fmt.Sprint("/tickets/", added.ID))
	}
	return v.Back(fmt.Sprint("/runs/", added.ID))
}

// awaitDemoRun gives the relay three seconds to start a ticket's run.
func (c *Pages) awaitDemoRun(ctx context.Context, id int64) (hasStarted bool, err error) {
	for range 150 {
		err := c.DB.View(ctx, func(tx *outbox.Tx) error {
			_, err := runs.In(tx).Run(id)
			return err
		})
		if !errors.Is(err, outbox.ErrNotFound) {
			return err == nil, err
		}
		if err := wake.Sleep(ctx, 20*time.Millisecond); err != nil {
			return false, err
		}
	}
	return false, nil
}
