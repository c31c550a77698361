package queue_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/storetest"
)

// fieldOfKey has the field of queue.Endpoint or queue.EffectOptions for a key of [effect.NAME].
var fieldOfKey = map[string]string{
	"url": "URL", "insecure-http": "InsecureHTTP", "token-file": "Token", "auth": "TokenHeader", "method": "Method", "headers": "Header",
	"timeout": "Timeout", "rate": "Rate", "concurrency": "Concurrency", "key-ttl": "KeyTTL", "key-header": "KeyHeader",
	"lookup-url": "LookupURL", "lookup-grace": "LookupGrace", "lookup-result": "LookupHasResult", "accept": "Accept",
	"success-words": "SuccessWords", "reject-codes": "RejectCodes", "reject-statuses": "RejectStatuses", "unknown-states": "UnknownStates",
	"delivery": "AtLeastOnce", "ordered": "Ordered", "remembers-refusals": "RemembersRejections", "keep": "Retention",
	"on-202": "On202", "retry-base": "RetryBase", "retry-max": "RetryMax", "retry-budget": "RetryBudget",
}

// A Go program builds these values itself, or writes a function.
var keysWithoutField = strings.Fields(`preset path paths key send amend encode minor-units with needs-refs api-version url-env verbatim
	payload-headers token-env client-file token-url scope token-auth secret-env secret-file ask-url ask also-url article-url refs test-url test
	answer lookup follow-url found key-form quote-key pending-for`)

// A new key of an effect needs a field, or a place among those without one. TestReferenceHasEveryKey holds the page to the settings.
func TestEndpointAndSettingsAreInStep(t *testing.T) {
	page := string(must(os.ReadFile("../../handlers/manual/reference-settings.md")))
	_, page, _ = strings.Cut(page, "## Effects and targets")
	page, _, _ = strings.Cut(page, "### For refunds and stock")
	var keys []string
	for _, cell := range regexp.MustCompile(`(?m)^\| (`+"`"+`[^|]+) \|`).FindAllStringSubmatch(page, -1) {
		keys = append(keys, strings.Split(strings.ReplaceAll(cell[1], "`", ""), ", ")...)
	}
	fields := []string{"IgnoresKeys", "Isolation"} // the first is key-ttl = "0s", and only a Go function has a transaction
	for _, key := range keys {
		if fieldOfKey[key] != "" {
			fields = append(fields, fieldOfKey[key])
		} else if !slices.Contains(keysWithoutField, key) {
			t.Errorf("the key %s has no field", key)
		}
	}
	var existing []string
	for _, settings := range []reflect.Type{reflect.TypeFor[queue.Endpoint](), reflect.TypeFor[queue.EffectOptions]()} {
		for field := range settings.Fields() {
			existing = append(existing, field.Name)
		}
	}
	slices.Sort(fields)
	slices.Sort(existing)
	if !slices.Equal(fields, existing) {
		t.Errorf("the keys stand for %v, and the fields are %v", fields, existing)
	}
}

func TestEndpointReadsResponsesAsItIsTold(t *testing.T) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/active":
			_, _ = io.WriteString(w, `{"status":"active"}`)
		case "/page":
			_, _ = io.WriteString(w, `<html><body>Thanks</body></html>`)
		default:
			w.WriteHeader(http.StatusConflict)
			_, _ = io.WriteString(w, `{"error":"sold out"}`)
		}
	}))
	defer service.Close()
	cases := []struct {
		name, state, advice string
		endpoint            queue.Endpoint
	}{
		{"a", "review", "SuccessWords in the queue.Endpoint of a", queue.Endpoint{URL: service.URL + "/active"}},
		{"b", "done", "", queue.Endpoint{URL: service.URL + "/active", UnknownStates: "done"}},
		{"c", "review", `"any" to Accept in the queue.Endpoint of c`, queue.Endpoint{URL: service.URL + "/page"}},
		{"d", "done", "", queue.Endpoint{URL: service.URL + "/page", Accept: "any"}},
		{"e", "dead", "", queue.Endpoint{URL: service.URL, RejectStatuses: []int{409}}},
	}
	var tasks []queue.Task
	for _, c := range cases {
		tasks = append(tasks, queue.NewHTTPEffect[any](c.name, c.endpoint, nil))
	}
	q := start(t, storetest.Path(t), tasks...)
	for i, c := range cases {
		must(tasks[i].(*queue.Effect[any]).Add(t.Context(), q, nil, queue.Ticket[any]{Key: c.name, Payload: 1}))
		detail := awaitState(t, q, c.name, c.state).Detail
		if !strings.Contains(detail, c.advice) {
			t.Errorf("%s: %q lacks %q", c.name, detail, c.advice)
		}
	}
}
