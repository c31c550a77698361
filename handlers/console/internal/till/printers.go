package till

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/printing"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
)

const printersPath = "/settings/printers"

// The values that a printer's form offers, the usual one first.
var (
	printerColumns = []int{48, 42, 32}
	drawerPins     = []int{0, 2, 5}
)

// printerFacts are what the page of the printers shows.
type printerFacts struct {
	printers []journal.Printer
	tills    []string // the names that were in use lately
	devices  []printing.Device

	refused *journal.Printer // as it was typed; nil unless a form is shown again
	reason  string           // the id of the message that says why
}

// printers is GET /settings/printers.
func (c *Pages) printers(v *page.Visit) error {
	return c.showPrinters(v, http.StatusOK, printerFacts{})
}

func (c *Pages) showPrinters(v *page.Visit, status int, facts printerFacts) error {
	err := v.View(facts.read)
	if err != nil {
		return err
	}
	facts.devices = c.Printing.Devices()
	return v.Show(status, "printers", page.Sheet{Path: printersPath, Body: newPrintersView(v.Lang, facts)})
}

func (f *printerFacts) read(tx *outbox.Tx) (err error) {
	f.printers, err = journal.In(tx).TillPrinters()
	if err != nil {
		return err
	}
	drawers, err := journal.In(tx).Drawers()
	if err != nil {
		return err
	}
	closings, err := journal.In(tx).TillEntries(journal.JournalFilter{Kind: till.Closing, Limit: 20})
	if err != nil {
		return err
	}
	var names []string
	for _, d := range drawers {
		names = append(names, d.Till)
	}
	for _, e := range closings {
		names = append(names, e.Till)
	}
	slices.Sort(names)
	f.tills = slices.Compact(names)
	return nil
}

// setPrinter is POST /settings/printers.
func (c *Pages) setPrinter(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	typed, err := readPrinter(form)
	if err != nil {
		return err
	}
	printer, reason := c.checkPrinter(typed)
	if reason != "" {
		return c.showPrinters(v, http.StatusUnprocessableEntity, printerFacts{refused: &typed, reason: reason})
	}
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error { return journal.In(tx).SetTillPrinter(printer, v.Who()) })
	if err != nil {
		return err
	}
	return v.Done(printersPath, v.Lang.Say("printers.saved", "Name", page.Visible(printer.Till)))
}

var errPrinterForm = page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}

// readPrinter reads a form. Its field device has the path of a USB printer, or is empty for the field address.
func readPrinter(form url.Values) (journal.Printer, error) {
	columns, err := strconv.Atoi(form.Get("columns"))
	if err != nil {
		return journal.Printer{}, errPrinterForm
	}
	if !slices.Contains(printerColumns, columns) {
		return journal.Printer{}, errPrinterForm
	}
	pin, err := strconv.Atoi(form.Get("drawer_pin"))
	if err != nil {
		return journal.Printer{}, errPrinterForm
	}
	if !slices.Contains(drawerPins, pin) {
		return journal.Printer{}, errPrinterForm
	}
	printer := journal.Printer{Till: form.Get("till"), Address: form.Get("device"), Columns: columns, Cuts: form.Has("cuts"), DrawerPin: pin}
	if printer.Address == "" {
		printer.Address = form.Get("address")
	}
	return printer, nil
}

// checkPrinter returns a printer as it is stored, or the id of the message that says why it can't be.
func (c *Pages) checkPrinter(typed journal.Printer) (printer journal.Printer, reason string) {
	var err error
	printer = typed
	printer.Till, err = till.TillName(typed.Till)
	if err != nil {
		return printer, "printers.bad_till"
	}
	printer.Address, err = c.Printing.CheckAddress(typed.Address)
	switch {
	case errors.Is(err, printing.ErrNoUSBPrinter):
		return printer, "printers.bad_device"
	case errors.Is(err, printing.ErrForbiddenHost):
		return printer, "printers.forbidden_address"
	case err != nil:
		return printer, "printers.bad_address"
	}
	return printer, ""
}

// chosenTill reads a form that names the till of a stored printer.
func chosenTill(v *page.Visit) (name string, form url.Values, err error) {
	form, err = v.Form()
	if err != nil {
		return "", nil, err
	}
	name, err = till.TillName(form.Get("till"))
	if err != nil {
		return "", nil, errPrinterForm
	}
	return name, form, nil
}

// removePrinter is POST /settings/printers/remove.
func (c *Pages) removePrinter(v *page.Visit) error {
	name, _, err := chosenTill(v)
	if err != nil {
		return err
	}
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error {
		return journal.In(tx).SetTillPrinter(journal.Printer{Till: name}, v.Who())
	})
	if err != nil {
		return err
	}
	return v.Done(printersPath, v.Lang.Say("printers.removed", "Name", page.Visible(name)))
}

// testPrinter is POST /settings/printers/test. It waits for the result, and tells it.
func (c *Pages) testPrinter(v *page.Visit) error {
	name, form, err := chosenTill(v)
	if err != nil {
		return err
	}
	ctx := v.Request().Context()
	opensDrawer := form.Has("drawer")
	if opensDrawer { // no drawer opens without a record
		err = c.DB.Update(ctx, func(tx *outbox.Tx) error { return tx.Log(v.Who(), "drawer tested", "", name) })
		if err != nil {
			return err
		}
	}
	result, _ := c.Printing.Await(ctx, c.Printing.Test(name, opensDrawer, v.Request().Header.Clone()))
	return v.Tell(printersPath, testFlash(v.Lang, result, opensDrawer))
}

func testFlash(l *page.Language, result printing.Result, opensDrawer bool) *page.Flash {
	if result.State != printing.Done {
		flash := &page.Flash{Text: l.Say("till.printer.state." + string(result.State)), Warn: true}
		if result.State == printing.NoAccess {
			flash.Notes = []string{l.Say("printers.test.group")}
		}
		mayBeHeld := result.State == printing.Stalled || result.State == printing.Away || result.State == printing.Pending
		if mayBeHeld {
			flash.Notes = []string{l.Say("printers.test.secure")}
		}
		return flash
	}
	flash := &page.Flash{Text: l.Say("printers.test.sent"), Notes: []string{l.Say("printers.test.secure")}}
	if opensDrawer {
		flash.Notes = append(flash.Notes, l.Say("printers.test.kicked"))
	}
	if result.IsSilent {
		flash.Notes = append(flash.Notes, l.Say("printers.test.silent"))
	}
	return flash
}
