package effects

import (
	"fmt"
	"slices"
	"testing"

	"comanda/store/outbox"
)

func TestUsersVerdictHoldsOnlyForAResponseOfTheService(t *testing.T) {
	for status := 300; status < 600; status++ {
		listed := TargetConfig{Name: "charge", AcceptPlain: true, RejectStatuses: []int{status}}
		alreadyDone := TargetConfig{Name: "void", AcceptPlain: true, Dialect: stubborn{verdict: "already done"}}
		isVerdict := status/100 == 4 && !slices.Contains([]int{401, 408, 425, 429}, status)
		for body, isOfService := range map[string]bool{`{"detail":"no"}`: true, `<html><body>no</body></html>`: false} {
			response := fmt.Sprint(status, " ", body)
			got := weighed(t, listed, response, nil).Evidence
			if (got == outbox.Rejected) != (isVerdict && isOfService) {
				t.Errorf("with reject-statuses, %s is %s", response, got)
			}
			got = weighed(t, alreadyDone, response, nil).Evidence
			if (got == outbox.Happened) != (isVerdict && isOfService) {
				t.Errorf("with already done, %s is %s", response, got)
			}
		}
	}
}
