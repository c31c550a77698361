package vendors

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// Each vendor's answers and lookups have the outcome that testdata/answers.txt names.
func TestAnswers(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	text, err := os.ReadFile("testdata/answers.txt")
	check(t, err)
	for _, block := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		lines := strings.Split(block, "\n")
		for _, preset := range strings.Fields(lines[0]) {
			r := newRig(t, preset)
			for _, line := range lines[1:] {
				cells := strings.Split(line, " | ")
				status, _ := strconv.Atoi(cells[2])
				if got, detail := r.outcome(t, strings.TrimSpace(cells[0]), status, cells[3]); got != strings.TrimSpace(cells[1]) {
					t.Errorf("%s: %s\ngot %s: %s", preset, line, got, detail)
				}
				if status == 200 || status == 201 || status == 400 || status == 422 {
					settlesNothingElsewhere(t, r, strings.TrimSpace(cells[0]), cells[3])
				}
			}
		}
	}
}

func settles(outcome string) bool {
	return slices.Contains([]string{"done", "pending", "failed", "rejected", "found", "absent"}, strings.Fields(outcome)[0])
}

// settlesNothingElsewhere gives a body the statuses that decide nothing, and a length that is not read.
func settlesNothingElsewhere(t *testing.T, r *rig, step, body string) {
	t.Helper()
	for _, status := range []int{302, 401, 403, 408, 409, 425, 429, 500, 503} {
		if got, _ := r.outcome(t, step, status, body); settles(got) {
			t.Errorf("%s, %s: %d %s is %s", r.config.Dialect.Config.Preset, step, status, body, got)
		}
	}
	limit := 64 << 10
	isLookup := step != "send" && step != "replay"
	if isLookup && r.isOwn {
		limit = 2 << 20
	}
	got, _ := r.outcome(t, step, 200, body+strings.Repeat(" ", limit+1-len(body)))
	if settles(got) {
		t.Errorf("%s, %s: over %d bytes %s is %s", r.config.Dialect.Config.Preset, step, limit, body, got)
	}
}

// A 200 that is not in the vendor's words, as from a proxy or a wrong address, settles nothing.
func TestStrangeAnswers(t *testing.T) {
	testrun.Slow(t, "a stand-in for each vendor")
	for _, preset := range vendorPresets() {
		r := newRig(t, preset)
		for _, body := range []string{``, `null`, `[]`, `"ok"`, `<html>`, `{"ok":true}`, `{"id":"1"}`, `{"data":null}`, `{"errors":"Not Found"}`} {
			for _, step := range []string{"send", "lookup", "follow"} {
				if got, _ := r.outcome(t, step, 200, body); settles(got) {
					t.Errorf("%s, %s: %s is %s", preset, step, body, got)
				}
			}
		}
	}
}

// JSON of another shape, as a proxy sends it, is no word of the vendor's. So the lookup is tried again, and a pending refund
// does not go to a person for it.
func TestLookupOfAnotherShapeIsTriedAgain(t *testing.T) {
	testrun.Slow(t, "a stand-in for each vendor")
	asked := 0
	for _, preset := range vendorPresets() {
		r := newRig(t, preset)
		if r.config.Dialect.Config.Found == "" {
			continue
		}
		asked++
		got, detail := r.outcome(t, "follow", 200, `{"result":"fine"}`)
		if got != string(outbox.CouldNotAsk) {
			t.Errorf("%s: %s: %s", preset, got, detail)
		}
	}
	if asked < 9 {
		t.Errorf("only %d presets were asked", asked)
	}
}

// Shopify's list of refunds does not say that it was cut.
func TestFullPageIsNotAbsent(t *testing.T) {
	page := `{"data":{"order":{"refunds":[` + strings.Repeat(`{"id":"1"},`, 49) + `{"id":"1"}]}}}`
	if got, _ := newRig(t, "refund/shopify").outcome(t, "lookup", 200, page); got != "unclear" {
		t.Errorf("got %s", got)
	}
}
