package e2e

import (
	"slices"
	"strings"
	"testing"
)

// planted reads deeds such as "order 1 60 no", each with an id and an amount that is also the balance in its answer. They
// follow each other unless they are "beside" the last or "open". "at" gives a sequence number.
func planted(text string) (all []deed) {
	var now int64
	for one := range strings.SplitSeq(text, ", ") {
		words := strings.Fields(one)
		if !slices.Contains(words, "beside") {
			now += 2
		}
		d := deed{do: words[0], id: units(words[1]), amount: units(words[2]), balance: units(words[2]), limit: 100, call: now, back: now + 1,
			yes: !slices.Contains(words, "no"), repeat: slices.Contains(words, "again")}
		if i := slices.Index(words, "at"); i >= 0 {
			d.seq = int64(units(words[i+1]))
		}
		if slices.Contains(words, "open") {
			d.back = never
		}
		all = append(all, d)
	}
	return all
}

// Each pair of histories differs by one fault, and only the second is refused.
func TestPlantedFaultsAreFound(t *testing.T) {
	check := func(right, wrong string, judge func(string) []string) {
		if faults := judge(right); faults != nil {
			t.Errorf("%s: %s", right, faults)
		}
		if judge(wrong) == nil {
			t.Errorf("%s: no fault was found", wrong)
		}
	}
	for right, wrong := range map[string]string{
		"order 1 60, order 2 60 no beside":                "order 1 60, order 2 60 beside",
		"order 1 60, order 1 60 again beside":             "order 1 60, order 1 60 beside",
		"order 1 60, order 1 60 again":                    "order 1 60, order 1 60 again no",
		"order 1 60 open, read 0 0, read 0 60":            "order 1 60 open, read 0 60, read 0 0",
		"order 1 60 open, order 2 60 no":                  "order 2 60 no, order 1 60 open",
		"limit 0 50, order 1 60 beside":                   "limit 0 50, order 1 60",
		"order 1 80, pay 1 40, pay 1 40 again, read 0 40": "order 1 80, pay 1 40, pay 1 40 again, read 0 0",
	} {
		check(right, wrong, func(text string) []string { return unexplained(planted("limit 0 100, "+text), accountState.step) })
	}
	for right, wrong := range map[string]string{
		"begin 1 0 at 1 open, note 0 5 at 2, gateway 1 60": "begin 1 0 at 3 open, note 0 5 at 2, gateway 1 60",
		"report 0 0, begin 1 0 at 1 open, look 0 0 at 2":   "report 0 0, begin 1 0 at 3 open, look 0 0 at 2",
		"part 2 9, report 0 0, begin 2 0":                  "report 0 0, part 2 9, begin 2 0",
		"begin 1 0, gateway 1 60":                          "begin 1 0, gateway 1 60, begin 1 0, gateway 1 60",
		"begin 1 0 open, gateway 1 60":                     "gateway 1 60",
		"begin 1 0 open, gateway 1 60, paid 1 0 no":        "begin 1 0 open, gateway 1 60, paid 1 0",
		"undo 1 0, part 2 90":                              "undo 1 0, begin 1 0 open",
		"part 2 40 beside, part 3 40 no beside":            "part 2 40 beside, part 3 40 beside",
		"part 2 41 no":                                     "part 2 40 no",
		"cancel 2 40":                                      "cancel 2 30",
		"sell 0 60, ticket 2 60, begin 1 0, rest 0 0":      "sell 0 60, ticket 2 60, begin 1 0, begin 2 0 beside",
		"note 0 5, rest 0 0":                               "rest 0 0",
		"note 0 5 at 1, part 2 9 at 2":                     "note 0 5 at 2, part 2 9 at 1",
	} {
		check(right, wrong, func(text string) []string {
			return unexplained(planted("sell 0 100, part 1 60, "+text), gateState.step)
		})
	}
	if faults := misnumbered([]int64{1, 2, 5}, []glimpse{{3, 2}, {5, 3}}); faults != nil {
		t.Error(faults)
	}
	for fault, found := range map[string][]string{
		"a number twice":    misnumbered([]int64{1, 2, 2}, nil),
		"a number too high": misnumbered([]int64{1, 1 << 53}, nil),
		"a late commit":     misnumbered([]int64{1, 2, 3}, []glimpse{{3, 2}}),
		"an early row":      misnumbered([]int64{1, 2, 3}, []glimpse{{2, 3}}),
		"a step back":       misnumbered([]int64{1, 2, 3}, []glimpse{{3, 3}, {2, 2}}),
	} {
		if found == nil {
			t.Errorf("%s was not found", fault)
		}
	}
}
