//go:build integration

package bench

import (
	"bufio"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
)

// How long `comanda dev` takes to be ready, and the requests of the manual's test of an abandoned checkout.
func BenchmarkDev(b *testing.B) {
	page := must(os.ReadFile("../../handlers/manual/testing.md"))(b)
	settings := filepath.Join(b.TempDir(), "comanda.toml")
	must(0, os.WriteFile(settings, regexp.MustCompile("(?s)```toml[^\n]*\n(.*?)```").FindSubmatch(page)[1], 0o600))(b)
	var turns [][]figure
	for range scaled(21) {
		dev := exec.Command(e2etest.BuiltProgram(b), "dev", "--addr", "127.0.0.1:0", "--config", settings)
		stdout := must(dev.StdoutPipe())(b)
		began := time.Now()
		must(0, dev.Start())(b)
		var ready struct{ URL string }
		must(0, json.Unmarshal(must(bufio.NewReader(stdout).ReadBytes('\n'))(b), &ready))(b)
		turn := []figure{{"from the start until it is ready, ms", time.Since(began).Seconds() * 1000}}
		post := func(path, body string) {
			response := must(http.Post(ready.URL+path, "application/json", strings.NewReader(body)))(b)
			must(0, response.Body.Close())(b)
			if response.StatusCode != http.StatusOK {
				b.Errorf("%s responds with %d", path, response.StatusCode)
			}
		}
		began = time.Now()
		post("/api/runs", `{"effect_type":"checkout","idempotency_key":"checkout:7","aggregate_id":"7","payload":{"amount":8000}}`)
		post("/dev/advance?by=31m", "")
		turn = append(turn, figure{"a checkout's start and an advance of 31 minutes, ms", time.Since(began).Seconds() * 1000})
		began = time.Now()
		post("/dev/reset", "")
		turns = append(turns, append(turn, figure{"a reset, ms", time.Since(began).Seconds() * 1000}))
		must(0, dev.Process.Signal(syscall.SIGTERM))(b)
		must(0, dev.Wait())(b)
	}
	printFigures(b, turns)
}
