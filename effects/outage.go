package effects

import (
	"encoding/json"
	"net/http"
	"strings"

	"comanda/store/outbox"
)

// miss tells whether the answer to a read shows an outage, and which; "" if it does not. A read buys nothing and locks
// nothing, so its 402 and 423 are about the account: a shop that is frozen or locked.
func (a *answer) miss() outbox.Evidence {
	switch a.status {
	case http.StatusTooManyRequests, http.StatusTooEarly:
		return outbox.NotYet
	case http.StatusRequestTimeout, http.StatusPaymentRequired, http.StatusLocked:
		return outbox.NotSent
	}
	brokeOff := !a.isWhole() && !a.tooLong
	switch {
	case a.status >= 500, a.ok() && brokeOff:
		return outbox.NotSent
	case a.ok() && !a.isOfKit:
		miss, _ := a.outageWithin()
		return miss
	}
	return ""
}

// graphQLOutages are the codes by which a GraphQL server tells of an outage under the status 200.
var graphQLOutages = map[string]outbox.Evidence{"THROTTLED": outbox.NotYet, "INTERNAL_SERVER_ERROR": outbox.NotSent,
	"TIMEOUT": outbox.NotSent, "SERVICE_UNAVAILABLE": outbox.NotSent, "SHOP_INACTIVE": outbox.NotSent}

// outageWithin finds such an error among an answer's errors, and its words.
func (a *answer) outageWithin() (miss outbox.Evidence, says string) {
	var all []struct {
		Message    string
		Extensions struct{ Code string }
	}
	_ = json.Unmarshal(a.object["errors"], &all) // errors of another shape are no outage
	for _, e := range all {
		miss = graphQLOutages[e.Extensions.Code]
		if e.Extensions.Code == "" && strings.HasPrefix(e.Message, "Internal error") {
			miss = outbox.NotSent
		}
		if miss != "" {
			return miss, strings.TrimSpace(e.Extensions.Code + " " + e.Message)
		}
	}
	return "", ""
}

// outage is the reply that a read's answer is, if it shows an outage.
func (a *answer) outage(miss outbox.Evidence) outbox.Reply {
	return outbox.Reply{Evidence: miss, Status: a.status, Unreachable: miss == outbox.NotSent, RetryAfter: a.retryAfter}.Saying(a.reason())
}
