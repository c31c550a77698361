package effects

import (
	"net/http"
	"slices"
	"strings"

	"comanda/schema/effect"
	"comanda/store/outbox"
)

// rejecting are the statuses of a final rejection, which neither time nor another credential changes.
var rejecting = []int{http.StatusBadRequest, http.StatusPaymentRequired, http.StatusGone, http.StatusRequestEntityTooLarge,
	http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity}

// rejectingByCode are the statuses that reject with one of RejectCodes.
var rejectingByCode = []int{http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusConflict}

// rejects reports whether an answer is the target's own final no.
func (t *Target) rejects(a *answer) bool {
	if t.rejectsByCode(a) || t.rejectsByListedStatus(a) {
		return true
	}
	return slices.Contains(rejecting, a.status) && t.isFromService(a)
}

func (t *Target) rejectsByCode(a *answer) bool {
	if !slices.Contains(rejectingByCode, a.status) {
		return false
	}
	code := a.text("code")
	innerCode := scalar(object(a.object["error"])["code"])
	return slices.Contains(t.conf.RejectCodes, code) || slices.Contains(t.conf.RejectCodes, innerCode)
}

func (t *Target) rejectsByListedStatus(a *answer) bool {
	return slices.Contains(t.conf.RejectStatuses, a.status) && effect.IsVerdict(a.status) && t.isFromService(a)
}

// isFromService reports whether a 4xx is the service's own response. An application's own service refuses by its status, as
// it succeeds by it. A web page may be a proxy's.
func (t *Target) isFromService(a *answer) bool {
	if a.isObject() {
		return true
	}
	speaksByStatus := (t.conf.AcceptPlain || t.conf.AcceptAny) && outbox.IsOwnEffect(t.conf.Name)
	brokeOff := !a.isWhole() && !a.tooLong
	return speaksByStatus && !brokeOff && !a.isPage()
}

// mayStillRun reports whether a response may only say that an earlier request with the same key has not ended. The IETF draft
// and Stripe say that with a 409, and Adyen with a header. A code that the user has listed names another cause.
func (t *Target) mayStillRun(a *answer) bool {
	if a.ok() || !t.isOwnEffect() { // refunds and stock have rules of their own
		return false
	}
	isUnmarkedConflict := a.status == http.StatusConflict && !a.replayed && !t.rejectsByCode(a)
	return isUnmarkedConflict || a.isTransientError()
}

func (a *answer) isTransientError() bool {
	return strings.EqualFold(a.header.Get("Transient-Error"), "true")
}
