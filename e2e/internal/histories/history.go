package histories

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"comanda/e2e/internal/harness"
)

// Never is the return time of a call that got no response.
const Never = math.MaxInt64

// Deed is one call in a history, with its answer.
type Deed struct {
	Key    string // the account, order or currency; each has a history of its own
	Do     string
	ID     int // among the key's orders, payments or refunds
	Amount int

	Call, Back int64 // back is never for an open call
	Yes        bool
	Repeat     bool
	Balance    int
	Limit      int
	Seq        int64 // of the row that it wrote, if that was looked up
}

func (d Deed) String() string {
	back := "open"
	if d.Back != Never {
		back = time.Duration(d.Back).String()
	}
	return fmt.Sprintf("%v to %s: %s #%d of %d → yes %t, repeat %t, balance %d, limit %d, seq %d", time.Duration(d.Call), back, d.Do, d.ID, d.Amount, d.Yes, d.Repeat, d.Balance, d.Limit, d.Seq)
}

// Unexplained returns the histories of those keys whose deeds fit no order in which one writer could have done them.
func Unexplained[S comparable](deeds []Deed, step func(S, Deed) (bool, S)) (faults []string) {
	model := porcupine.Model{
		Init: func() any { return *new(S) },
		Step: func(state, input, _ any) (bool, any) { return step(state.(S), input.(Deed)) },
	}
	byKey := map[string][]porcupine.Operation{}
	for _, d := range deeds {
		byKey[d.Key] = append(byKey[d.Key], porcupine.Operation{Input: d, Call: d.Call, Return: d.Back})
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		if result := porcupine.CheckOperationsTimeout(model, byKey[key], harness.Patience); result != porcupine.Ok {
			lines := []string{fmt.Sprintf("%s: %s", key, result)}
			for _, op := range byKey[key] {
				lines = append(lines, fmt.Sprint(op.Input))
			}
			faults = append(faults, strings.Join(lines, "\n  "))
		}
	}
	return faults
}

// Units reads a number without its decimals, which are 0 in these histories.
func Units(text string) int {
	whole, _, _ := strings.Cut(text, ".")
	n, _ := strconv.Atoi(whole) // a 0 in its place fits no history
	return n
}
