//go:build integration

package growth

import (
	"encoding/json"
	"strings"
	"testing"

	"comanda/store/lab/pgtest"
)

// rehearsedInVain returns the statements that the engine has named in a piece of its log.
func rehearsedInVain(log string) map[string]bool {
	statements := map[string]bool{}
	for line := range strings.Lines(log) {
		var logged struct{ Msg, Statement string }
		if err := json.Unmarshal([]byte(line), &logged); err != nil {
			continue // the banner is plain text
		}
		if logged.Msg == "a statement was rehearsed in vain" {
			statements[logged.Statement] = true
		}
	}
	return statements
}

// On an ordinary journey no draft rehearses a branch that its real run does not take: no write, no read under the lock, and
// no read behind a write whose result it had to guess.
func TestNothingIsRehearsedInVain(t *testing.T) {
	pgtest.Long(t)
	for name, hasWarehouse := range map[string]bool{"own stock": false, "a warehouse": true} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, pgtest.URL(t), hasWarehouse)
			// A guess from an earlier answer may be outdated by chance. A wrong guess in the code is wrong in every round.
			const rounds = 3
			type found struct{ journey, statement string }
			times := map[found]int{}
			for range rounds {
				round := s.newRound()
				for _, j := range journeys {
					before := len(s.log.String())
					s.travel(j, round)
					for statement := range rehearsedInVain(s.log.String()[before:]) {
						times[found{j.name, statement}]++
					}
				}
			}
			for f, n := range times {
				if n == rounds {
					t.Errorf("%s rehearses this in vain; a write before it may lack its Expect:\n%s", f.journey, brief(f.statement))
				}
			}
		})
	}
}
