package e2e

import (
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/histories"
)

// planted reads deeds such as "order 1 60 no", each with an id and an amount that is also the balance in its answer. They
// follow each other unless they are "beside" the last or "open". "at" gives a sequence number.
func planted(text string) (all []histories.Deed) {
	var now int64
	for one := range strings.SplitSeq(text, ", ") {
		words := strings.Fields(one)
		if !slices.Contains(words, "beside") {
			now += 2
		}
		d := histories.Deed{Do: words[0], ID: histories.Units(words[1]), Amount: histories.Units(words[2]), Balance: histories.Units(words[2]), Limit: 100, Call: now, Back: now + 1,
			Yes: !slices.Contains(words, "no"), Repeat: slices.Contains(words, "again")}
		if i := slices.Index(words, "at"); i >= 0 {
			d.Seq = int64(histories.Units(words[i+1]))
		}
		if slices.Contains(words, "open") {
			d.Back = histories.Never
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
		check(right, wrong, func(text string) []string {
			return histories.Unexplained(planted("limit 0 100, "+text), histories.AccountState.Step)
		})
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
			return histories.Unexplained(planted("sell 0 100, part 1 60, "+text), histories.GateState.Step)
		})
	}
	if faults := histories.Misnumbered([]int64{1, 2, 5}, []histories.Glimpse{{Reached: 3, Rows: 2}, {Reached: 5, Rows: 3}}); faults != nil {
		t.Error(faults)
	}
	for fault, found := range map[string][]string{
		"a number twice":    histories.Misnumbered([]int64{1, 2, 2}, nil),
		"a number too high": histories.Misnumbered([]int64{1, 1 << 53}, nil),
		"a late commit":     histories.Misnumbered([]int64{1, 2, 3}, []histories.Glimpse{{Reached: 3, Rows: 2}}),
		"an early row":      histories.Misnumbered([]int64{1, 2, 3}, []histories.Glimpse{{Reached: 2, Rows: 3}}),
		"a step back":       histories.Misnumbered([]int64{1, 2, 3}, []histories.Glimpse{{Reached: 3, Rows: 3}, {Reached: 2, Rows: 2}}),
	} {
		if found == nil {
			t.Errorf("%s was not found", fault)
		}
	}
}
