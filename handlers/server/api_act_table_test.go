package server

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"comanda/handlers/acts/ticketact"
)

// A row of the table is of no use if the store does not know its name, or if its report has no sentence.
func TestEveryTicketActIsComplete(t *testing.T) {
	r := newHandsRig(t)
	r.mails("ana", len(ticketact.All), "{}")
	for i, kind := range ticketact.All {
		id := i + 1
		r.state(id, "review", false)
		fields := `"reason":"r"`
		if kind.AsksIfHappened() {
			fields += `,"happened":true`
		}
		got := r.act(fmt.Sprintf("/api/tickets/%d/%s", id, kind.Name), "{"+fields+"}")
		if got.status != http.StatusOK && got.status != http.StatusConflict {
			t.Errorf("%s: %d %s", kind.Name, got.status, got.body)
		}
		if kind.Name == "retry" || kind.AddsCopy() { // package acts writes their summaries
			continue
		}
		for _, happened := range []bool{false, true} {
			summary := kind.SummaryFor(happened)
			if strings.Count(summary.Format, "%s") != 1 || summary.Noun == "" {
				t.Errorf("%s: the summary is %+v", kind.Name, summary)
			}
		}
	}
}
