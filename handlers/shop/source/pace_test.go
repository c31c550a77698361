package source_test

import (
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
)

func paced(t *testing.T, preset string, pull *source.Pull) source.Config {
	t.Helper()
	c, err := source.Config{Name: "shop", Preset: preset, TokenFile: "key", Pull: pull}.Merged()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func every(d time.Duration) source.Duration { return source.Duration{Duration: d, Given: true} }

func TestPace(t *testing.T) {
	tight := &source.Allowance{Requests: 100, Per: every(24 * time.Hour)}
	for name, c := range map[string]struct {
		source                     source.Config
		reliedOn, beside, quickFor time.Duration
		warns                      string
	}{
		"no allowance":         {paced(t, "square", nil), time.Minute, 15 * time.Minute, 0, ""},
		"a wide allowance":     {paced(t, "paddle", nil), time.Minute, 15 * time.Minute, 0, ""},
		"Stripe's":             {paced(t, "stripe", nil), 5 * time.Minute, 15 * time.Minute, 25 * time.Minute, ""},
		"three lists share it": {paced(t, "square", &source.Pull{Allowance: tight}), 48 * time.Minute, 48 * time.Minute, 0, ""},
		"every, within it":     {paced(t, "stripe", &source.Pull{Every: every(270 * time.Second)}), 270 * time.Second, 270 * time.Second, 0, ""},
		"every, beyond it": {paced(t, "stripe", &source.Pull{Every: every(time.Minute)}), time.Minute, time.Minute, 0,
			"takes 43200 requests where its vendor allows an idle shop 10000 requests in 30 days"},
	} {
		_, quickFor := c.source.QuickPace()
		if c.source.Pace(true) != c.reliedOn || c.source.Pace(false) != c.beside || quickFor != c.quickFor {
			t.Errorf("%s: %s, beside a webhook %s, quick for %s", name, c.source.Pace(true), c.source.Pace(false), quickFor)
		}
		warning := c.source.PaceWarning()
		if (warning == "") != (c.warns == "") || !strings.Contains(warning, c.warns) {
			t.Errorf("%s: the warning is %q", name, warning)
		}
	}
}

func TestBoundsThatSayNothingAreRefused(t *testing.T) {
	for want, pull := range map[string]*source.Pull{
		"allowance needs":   {Allowance: &source.Allowance{Requests: 5}},
		"history-status is": {HistoryStatus: 402},
	} {
		problems := source.Config{Name: "shop", Preset: "square", TokenFile: "key", Pull: pull}.Check()
		if len(problems) != 1 || !strings.HasPrefix(problems[0].Says, want) {
			t.Errorf("%v, want %s", problems, want)
		}
	}
}
