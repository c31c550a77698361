package tryout

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/settings"
	"comanda/schema/effect"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// mostRequests bounds the time and the memory of all plays together. A request counts once more for each bytesOfARequest.
const (
	mostRequests    = 5000
	bytesOfARequest = 16 << 10
)

var errTooManyRequests = errors.New("too many requests")

// request is one request that a service has got.
type request struct {
	Step   string `json:"step"` // or the effect of on-end
	IsUndo bool   `json:"undo,omitempty"`
	Method string `json:"method"`
	URL    string `json:"url"`
	Body   string `json:"body"`
	Status int    `json:"response_status"`

	runID  int64 // 0 unless it is of a step
	ref    workflow.Ref
	isForm bool
}

// ServeHTTP stands in for every service. A lookup gets the same response as its send.
func (p *play) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the connection is a pipe in memory
	t, of, hasAttempt, err := p.inFlight()
	if err != nil {
		p.abort(err)
		return
	}
	ref := refOf(t)
	status, response := http.StatusOK, p.response(of.Workflow, ref, t.EffectType)
	switch {
	case !hasAttempt: // the read of an ask-url, which comes before the send
	case p.mishap.hits(isRejected, of.Key, ref):
		status, response = http.StatusUnprocessableEntity, rejection
	case p.mishap.hits(staysInDoubt, of.Key, ref):
		status, response = http.StatusInternalServerError, serverError
	}
	address := p.schemeOf(t.EffectType) + "://" + r.Host + r.RequestURI
	p.note(request{Step: ref.Step, IsUndo: ref.Undo, Method: r.Method, URL: address, Body: string(body), Status: status,
		runID: of.ID, ref: ref, isForm: r.Header.Get("Content-Type") == "application/x-www-form-urlencoded"})
	w.Header().Set("Content-Type", "application/json")
	if outcome, isDecided := kitOutcomes[status]; isDecided {
		w.Header().Set(effect.OutcomeHeader, outcome)
	}
	w.WriteHeader(status)
	_, _ = io.WriteString(w, response)
}

// kitOutcomes are the marks that an effect of [app] needs, by status.
var kitOutcomes = map[int]string{http.StatusOK: "done", http.StatusUnprocessableEntity: "rejected"}

// inFlight returns the one ticket that the driver is sending, and its run if it is a step. A request need not show its key.
func (p *play) inFlight() (t outbox.Ticket, of runs.Run, hasAttempt bool, err error) {
	err = p.driver.DB.View(p.ctx, func(tx *outbox.Tx) error {
		claimed, err := tx.Tickets(outbox.TicketFilter{Status: outbox.StatusProcessing, Limit: 2, Brief: true})
		if err != nil {
			return err
		}
		if len(claimed) != 1 {
			return errors.New("a request has come, and it is not known for which ticket")
		}
		t = claimed[0]
		attempts, err := tx.Attempts(t.ID)
		if err != nil {
			return err
		}
		hasAttempt = len(attempts) > 0
		of, err = runs.In(tx).RunOfTicket(t.ID)
		if errors.Is(err, outbox.ErrNotFound) {
			return nil
		}
		return err
	})
	return t, of, hasAttempt, err
}

// refOf reads the end of a step's key, which is STEP:ITEM or STEP:ITEM:undo. Any other ticket is named by its effect.
func refOf(t outbox.Ticket) workflow.Ref {
	key, isUndo := strings.CutSuffix(t.Key, ":undo")
	parts := strings.Split(key, ":")
	item, err := strconv.Atoi(parts[len(parts)-1])
	if err != nil {
		return workflow.Ref{Step: t.EffectType}
	}
	return workflow.Ref{Step: parts[len(parts)-2], Item: item, Undo: isUndo}
}

func (p *play) schemeOf(effect string) string {
	i := slices.IndexFunc(p.effects, func(e settings.TargetConfig) bool { return e.Name == effect })
	scheme, _, _ := strings.Cut(p.effects[i].URL, ":")
	return scheme
}

func (p *play) note(r request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent = append(p.sent, r)
	p.requests += 1 + len(r.Body)/bytesOfARequest
	if p.requests > mostRequests {
		p.abort(errTooManyRequests)
	}
	p.progress.tell(p.requests)
}
