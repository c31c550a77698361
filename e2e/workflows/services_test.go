package workflows

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"comanda/relay/queue"
)

// reply is what a service does with one request.
type reply int

const (
	succeeds      reply = iota
	refuses             // for good
	fails               // with a 500, before the work
	losesResponse       // after the work
	saysNothing         // after the work, with a 204
	saysALot            // after the work, with a byte more than a result may have
	saysTooMuch         // after the work, with 10 MB
	saysVoided          // after the work, with that status
)

// services stands in for every effect, by HTTP or as a Go function. It does the work of a key once, and its result is
// {"id": "EFFECT-N"}.
type services struct {
	replies  map[string][]reply // by effect, for its next requests; the later ones succeed
	during   map[string]func()  // by effect: runs once, while its next request is in flight
	results  map[string]string  // by key
	counts   map[string]int     // of the work, by effect
	requests []string           // their effects, in order
	happened []string           // likewise
	payloads map[string]string  // the last of each effect

	canned map[string][]response // by effect, or for "lookup": these follow its replies
}

func newServices() *services {
	return &services{replies: map[string][]reply{}, during: map[string]func(){}, results: map[string]string{}, counts: map[string]int{}, payloads: map[string]string{}}
}

func (s *services) will(effect string, replies ...reply) { s.replies[effect] = replies }

func (s *services) take(effect, key, payload string) (r reply, result string) {
	s.requests = append(s.requests, effect)
	s.payloads[effect] = payload
	if next := s.replies[effect]; len(next) > 0 {
		r = next[0]
		s.replies[effect] = next[1:]
	}
	doesWork := r != refuses && r != fails
	if doesWork && s.results[key] == "" {
		s.counts[effect]++
		s.results[key] = fmt.Sprintf(`{"id":"%s-%d"}`, effect, s.counts[effect])
		s.happened = append(s.happened, effect)
	}
	if meanwhile := s.during[effect]; meanwhile != nil {
		delete(s.during, effect)
		meanwhile()
	}
	return r, s.results[key]
}

func (s *services) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	if s.respondCanned(w, req.URL.Path[1:]) {
		return
	}
	if req.URL.Path == "/lookup" {
		s.lookUp(w, req.FormValue("key"))
		return
	}
	payload, _ := io.ReadAll(req.Body)
	r, result := s.take(req.URL.Path[1:], req.Header.Get("Idempotency-Key"), string(payload))
	respond(w, r, result)
}

// response is a vendor's own, with which the service does no work.
type response struct {
	status int
	body   string
	header string // is set to true
}

func (s *services) willRespond(effect string, responses ...response) {
	if s.canned == nil {
		s.canned = map[string][]response{}
	}
	s.canned[effect] = responses
}

func (s *services) respondCanned(w http.ResponseWriter, effect string) bool {
	if len(s.replies[effect]) > 0 || len(s.canned[effect]) == 0 {
		return false
	}
	next := s.canned[effect][0]
	s.canned[effect] = s.canned[effect][1:]
	s.requests = append(s.requests, effect)
	if next.header != "" {
		w.Header().Set(next.header, "true")
	}
	w.WriteHeader(next.status)
	fmt.Fprint(w, next.body)
	return true
}

func (s *services) lookUp(w http.ResponseWriter, key string) {
	if s.results[key] == "" {
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"error":"not found"}`)
		return
	}
	fmt.Fprint(w, s.results[key])
}

func respond(w http.ResponseWriter, r reply, result string) {
	switch r {
	case refuses:
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprint(w, `{"error":"declined"}`)
	case fails:
		w.WriteHeader(http.StatusInternalServerError)
		fmt.Fprint(w, `{"error":"oops"}`)
	case losesResponse:
		panic(http.ErrAbortHandler)
	case saysNothing:
		w.WriteHeader(http.StatusNoContent)
	case saysALot:
		const frame = `{"id":"large","text":""}`
		fmt.Fprintf(w, `{"id":"large","text":"%s"}`, strings.Repeat("x", 64<<10-len(frame)+1))
	case saysTooMuch:
		fmt.Fprintf(w, `{"id":"large","text":"%s"}`, strings.Repeat("x", 10<<20))
	case saysVoided:
		fmt.Fprint(w, `{"id":"v1","status":"voided"}`)
	default:
		fmt.Fprint(w, result)
	}
}

// asFunc is an effect as a Go function.
func (s *services) asFunc(effect string, options queue.EffectOptions) queue.Task {
	return queue.NewEffectWithResult(effect, func(_ context.Context, t queue.Ticket[json.RawMessage]) (any, error) {
		return returnOf(s.take(effect, t.Key, string(t.Payload)))
	}, &options)
}

func returnOf(r reply, result string) (any, error) {
	switch r {
	case refuses:
		return nil, queue.ErrPermanent
	case fails, losesResponse:
		return nil, errors.New("timeout")
	case saysTooMuch:
		return strings.Repeat("x", 10<<20), nil
	}
	return json.RawMessage(result), nil
}
