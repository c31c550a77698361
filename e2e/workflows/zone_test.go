package workflows

import (
	"strings"
	"testing"

	"comanda/schema/workflow"
)

// It is 1 February in UTC and in Kiritimati, and 31 January in Mexico City.
const monthOfTheOrder = `"2027-02-01T05:30:00Z" | fromdate | {month: strflocaltime("%Y-%m")}`

func invoiceIn(zone string) setup {
	return setup{settings: "zone = '" + zone + "'", steps: []workflow.Step{
		{Name: "paid", Signal: "payment"},
		{Name: "invoice", Effect: "charge", After: []string{"paid"}, Payload: monthOfTheOrder, Result: monthOfTheOrder},
		{Name: "file", Effect: "ship", After: []string{"invoice"}, Payload: ".steps.invoice"},
	}}
}

func (sc *scene) invoices(month string) {
	sc.t.Helper()
	sc.pay("p1")
	sc.sent("charge", `{"month":"`+month+`"}`)
	sc.sent("ship", `{"month":"`+month+`"}`)
}

func TestLocalTimeOfAStepFollowsTheZone(t *testing.T) {
	t.Parallel()
	t.Run("of its start", func(t *testing.T) {
		sc := newScene(t, invoiceIn("America/Mexico_City"))
		sc.begin()
		sc.deploy(invoiceIn("Pacific/Kiritimati"))
		sc.prints("old definition", "runs", "list")
		sc.invoices("2027-01")
	})
	t.Run("of its refresh", func(t *testing.T) {
		sc := newScene(t, invoiceIn("America/Mexico_City"))
		sc.begin()
		sc.deploy(invoiceIn("Pacific/Kiritimati"))
		sc.act(refresh)
		sc.invoices("2027-02")
	})
	t.Run("of the upgrade", func(t *testing.T) {
		sc := newScene(t, invoiceIn("America/Mexico_City"))
		sc.begin()
		sc.storeAsReleased(`'$.checks_reads', '$.zone'`)
		sc.deploy(invoiceIn("America/Mexico_City"))
		if listed := sc.command("runs", "list"); strings.Contains(listed, "old definition") {
			t.Error(listed)
		}
		sc.invoices("2027-01")
	})
}
