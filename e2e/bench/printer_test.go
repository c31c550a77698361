//go:build integration

package bench

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
)

// A sale at four tills in turn: one without a printer, one whose printer works, one whose printer refuses connections, and
// one whose printer never reads. The printer's times count from the sale's request, so they include the commit.
func BenchmarkPrinter(b *testing.B) {
	p := shoptest.OnFile(b, e2etest.BuiltProgram(b))
	address := must(p.Serve(""))(b).URL
	send := func(method, path, body string) (began time.Time, took float64) {
		request := must(http.NewRequestWithContext(b.Context(), method, address+path, strings.NewReader(body)))(b)
		request.Header.Set("Content-Type", "application/json")
		began = time.Now()
		res := must(http.DefaultClient.Do(request))(b)
		defer res.Body.Close()
		said := must(io.ReadAll(res.Body))(b)
		if res.StatusCode >= 400 {
			b.Fatalf("%s: %s", path, said)
		}
		return began, ms(time.Since(began))
	}
	send("PUT", "/api/articles/A", `{"name":"Salsa","price":"23.20","currency":"MXN","tax_rate":"16"}`)

	working := e2etest.NewPrinter(b)
	stuck := must(net.Listen("tcp", "127.0.0.1:0"))(b)
	defer stuck.Close()
	off := must(net.Listen("tcp", "127.0.0.1:0"))(b)
	e2etest.SetUpPrinter(b, address, "working", working.Address)
	e2etest.SetUpPrinter(b, address, "stuck", stuck.Addr().String())
	e2etest.SetUpPrinter(b, address, "off", off.Addr().String())
	_ = off.Close()

	tills := []string{"none", "working", "off", "stuck"}
	var rounds [][]figure
	for n := range scaled(300) {
		took := map[string]float64{}
		var asked time.Time
		var job e2etest.PrintJob
		for i := range tills {
			till := tills[(i+n)%len(tills)]
			path := "/api/till/sales?paper=1&drawer=1"
			if till == "none" {
				path = "/api/till/sales"
			}
			cart := fmt.Sprintf(`{"id":"%s-%d","till":%[1]q,"line_items":[{"sku":"A","quantity":"3"}],"payments":[{"way":"cash"}]}`, till, n)
			var began time.Time
			began, took[till] = send("POST", path, cart)
			if till == "working" {
				asked = began
				e2etest.Patiently(nil).Await(b, "the receipt", func() bool { return len(working.Jobs()) > n && working.Jobs()[n].HasEnded })
				job = working.Jobs()[n]
			}
			time.Sleep(20 * time.Millisecond) // so that no till's sale pays for the background work of another's
		}
		rounds = append(rounds, []figure{
			{"a sale without a printer, ms", took["none"]},
			{"a sale with a printer, ms", took["working"]},
			{"a sale with a printer that is off, ms", took["off"]},
			{"a sale with a printer that never reads, ms", took["stuck"]},
			{"from the request to the printer's first byte, ms", ms(job.FirstAt.Sub(asked))},
			{"from the request to the drawer's kick, ms", ms(job.KickAt.Sub(asked))},
			{"from the request to the last status query, if GS r gets no answer, ms", ms(job.LastAt.Sub(asked))},
		})
	}
	printFigures(b, rounds)
}
