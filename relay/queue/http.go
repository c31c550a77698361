package queue

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"comanda/effects"
	"comanda/relay/node"
	"comanda/schema/effect"
	"comanda/store/outbox"
)

// Endpoint is the service behind an HTTP effect. Only URL is required. For any other kind of request, write a function.
type Endpoint struct {
	// URL gets each payload as a JSON body. It needs https, unless it is on this machine or InsecureHTTP is set.
	URL          string
	InsecureHTTP bool

	// Method is POST, PUT, PATCH or DELETE. The default is POST.
	Method string

	// Header is added to each request. It is stored with the ticket, so a secret belongs in Token.
	Header map[string]string

	// Token is sent as a bearer token, or else as it is in the header TokenHeader. It is never stored or logged.
	Token       string
	TokenHeader string

	// KeyHeader carries the idempotency key, which is made of the database's name and the ticket's key. The default is
	// "Idempotency-Key".
	KeyHeader string

	// KeyTTL is how long the service remembers a key. A request with an unknown outcome is repeated only within half of that time.
	// After that, or without a KeyTTL, it is looked up or waits for an operator. [EffectOptions.RemembersRejections] implies 24 hours.
	KeyTTL time.Duration

	// IgnoresKeys says that KeyTTL is 0 on purpose, since the service does not deduplicate. [Open] then does not warn of it.
	IgnoresKeys bool

	// LookupURL has {key} in place of the idempotency key. A GET of it must respond with 200 if that request was carried out,
	// and otherwise with a 404 in JSON.
	LookupURL string

	// LookupGrace is how long a lookup may still miss a request that was carried out. The default is a minute.
	LookupGrace time.Duration

	// LookupHasResult says that a lookup's body is the same as that of the response that was lost, and so is a step's result.
	LookupHasResult bool

	// SuccessWords are further values of a response's "status" or "state" that mean done, beside usual ones such as "succeeded".
	SuccessWords []string

	// UnknownStates is "done" if every unknown state means done, which suits only an effect that moves no money. The default is
	// "review". A ticket's reason calls it unknown-states.
	UnknownStates string

	// Accept says which 2xx responses are done. The default, "plain", takes all but a web page and a body that reports another
	// state. "json" needs a JSON object, and "any" takes every body.
	Accept string

	// On202 is "done" if a 202 is a success. Without it, a 202 is followed at LookupURL. Without either it is done, but a step
	// that has dependents goes to review.
	On202 string

	// RejectStatuses are further 4xx statuses that are a rejection, as a 422 is, such as 409.
	RejectStatuses []int

	// RejectCodes are the values of a response's "code" that make a 404, 405 or 409 a rejection.
	RejectCodes []string
}

// NewHTTPEffect returns an effect that sends each payload to a service. Every retry has the same bytes and the same idempotency
// key, and no redirect is followed. [Task] has the rules for name.
//
// A 2xx is done unless its body reports another state, and its JSON is a step's result. A 400 or a 422 is a rejection. A 401
// pauses the effect, and a 429 waits for its Retry-After. A 5xx or a timeout is retried if the effect has an [Endpoint.KeyTTL] or is
// [EffectOptions.AtLeastOnce]. "comanda help reference-responses" has the details.
func NewHTTPEffect[P any](name string, endpoint Endpoint, options *EffectOptions) *Effect[P] {
	e := newEffect[P](name, options)
	e.endpoint = &endpoint
	return e
}

// addEndpoint makes an effect send requests, as an [effect.NAME] with verbatim = true does.
func (r *registry) addEndpoint(described *node.Effect, e Endpoint) {
	remote := &described.Settings
	e.KeyHeader = cmp.Or(e.KeyHeader, "Idempotency-Key")
	e.Method = strings.ToUpper(cmp.Or(e.Method, http.MethodPost))
	e.Accept = cmp.Or(e.Accept, "plain")
	of := "effect " + remote.Name + ": "
	r.checkURLs(of, e)
	r.checkHeaders(of, e)
	r.checkDelivery(of, e, remote.EffectPolicy)
	r.checkResponses(of, e)

	remote.NeedsExactlyOnce = remote.NeedsExactlyOnce || e.needsExactlyOnce()
	remote.UnknownStatesDone = e.UnknownStates == "done"
	remote.KeyFormat = effect.KeyFormat(e.KeyHeader, false, false)
	remote.Address = e.URL
	r.hasSecret = r.hasSecret || e.Token != "" || effect.MayHoldSecret(e.Header, e.URL, e.LookupURL)
	remote.Credential = fmt.Sprintf("%q %q %q %q %q", e.Token, e.TokenHeader, e.Method, e.LookupURL, e.Header)
	remote.LookupGrace = cmp.Or(e.LookupGrace, time.Minute)
	name := remote.Name
	remote.KeyTTL = e.KeyTTL
	if remote.RemembersRefusals {
		remote.KeyTTL = cmp.Or(e.KeyTTL, effect.UsualKeyTTL)
	}
	if remote.KeyTTL == 0 && !e.IgnoresKeys {
		remote.KeyTTLSetting = fmt.Sprintf("queue.Endpoint.KeyTTL = %d * time.Hour", effect.UsualKeyHours)
	}
	described.Request = effects.TargetConfig{
		URL: e.URL, Token: e.Token, Auth: e.TokenHeader, KeyHeader: e.KeyHeader, LookupURL: e.LookupURL, Dialect: newDialect(e),
		AcceptPlain: e.Accept == "plain", AcceptAny: e.Accept == "any",
		Done202: e.On202 == "done" || e.LookupURL == "", Assumes202: e.On202 == "" && e.LookupURL == "",
		SuccessWords: e.SuccessWords, RejectCodes: e.RejectCodes, RejectStatuses: e.RejectStatuses,
		Setting: func(key string) string { return adviceFor(key) + " the queue.Endpoint of " + name },
	}
}

// advisedFields are the fields for the keys of comanda.toml that a ticket's reason may advise.
var advisedFields = map[string]string{"success-words": "SuccessWords", "accept": "Accept", "lookup-url": "LookupURL", "on-202": "On202"}

func adviceFor(key string) string {
	field, exists := advisedFields[key]
	if !exists {
		return "up a function in place of" // it follows "set"
	}
	return field + " in"
}

// host is "" for a URL that Open refuses.
func (e Endpoint) host() string {
	parsed, err := url.Parse(e.URL)
	if err != nil {
		return ""
	}
	return parsed.Host
}

func (e Endpoint) needsExactlyOnce() bool {
	readsBodies := len(e.SuccessWords) > 0 || e.Accept == "json" || e.UnknownStates == "review"
	return e.KeyTTL != 0 || e.IgnoresKeys || e.LookupURL != "" || readsBodies
}

func (r *registry) checkDelivery(of string, e Endpoint, policy outbox.EffectPolicy) {
	checkRange(r, of+"LookupGrace", e.LookupGrace, 0, 24*time.Hour)
	if e.KeyTTL != 0 {
		checkRange(r, of+"KeyTTL", e.KeyTTL, time.Millisecond, effect.MaxKeyTTL)
	}
	if policy.Delivery == outbox.AtLeastOnce && e.needsExactlyOnce() {
		const fields = "KeyTTL, IgnoresKeys, LookupURL, SuccessWords, UnknownStates and Accept"
		r.refuse("%sAtLeastOnce repeats every request until it gets a 2xx: leave out %s", of, fields)
	}
	if e.IgnoresKeys && (e.KeyTTL != 0 || policy.RemembersRefusals) {
		r.refuse("%sIgnoresKeys excludes KeyTTL and RemembersRejections", of)
	}
}

func (r *registry) checkResponses(of string, e Endpoint) {
	if !slices.Contains([]string{"plain", "json", "any"}, e.Accept) {
		r.refuse(`%sAccept must be "plain", "json" or "any", not %.20q`, of, e.Accept)
	}
	if !slices.Contains([]string{"", "review", "done"}, e.UnknownStates) {
		r.refuse(`%sUnknownStates must be "review" or "done", not %.20q`, of, e.UnknownStates)
	}
	if e.On202 != "" && e.On202 != "done" {
		r.refuse(`%sOn202 must be "done" or empty, not %.20q`, of, e.On202)
	}
	for _, status := range e.RejectStatuses {
		if !effect.IsVerdict(status) {
			r.refuse("%sRejectStatuses takes statuses from 400 to 499 except 401, 408, 425 and 429, not %d", of, status)
		}
	}
}

func (r *registry) checkURLs(of string, e Endpoint) {
	host := r.hostOf(of+"URL", e.URL, e.InsecureHTTP)
	if e.LookupURL == "" {
		return
	}
	if !strings.Contains(e.LookupURL, "{key}") {
		r.refuse("%sLookupURL must have {key} where the key goes", of)
	}
	lookupHost := r.hostOf(of+"LookupURL", strings.ReplaceAll(e.LookupURL, "{key}", "key"), e.InsecureHTTP)
	if e.Token != "" && !strings.EqualFold(host, lookupHost) {
		r.refuse("%sLookupURL must be at the host of URL, since Token goes to no other", of)
	}
}

// hostOf checks a URL. No message quotes it, since it may hold a secret.
func (r *registry) hostOf(field, address string, isInsecure bool) string {
	err := cmp.Or(effect.CheckURL(field, address), effects.CheckAddress(field, address, "InsecureHTTP", isInsecure))
	if err != nil {
		r.refuse("%s", err)
		return ""
	}
	if strings.ContainsAny(address, "{}") {
		r.refuse("%s has a placeholder that nothing fills in: write a function for such a request", field)
	}
	parsed, _ := url.Parse(address) // CheckURL has parsed it
	return parsed.Hostname()
}

func (r *registry) checkHeaders(of string, e Endpoint) {
	if !slices.Contains([]string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}, e.Method) {
		r.refuse("%sMethod must be POST, PUT, PATCH or DELETE, not %.20q", of, e.Method)
	}
	if !effect.IsFreeHeader(e.KeyHeader) || e.KeyHeader == effects.KeyInBody {
		r.refuse("%sKeyHeader must name a header that has no other job, not %.50q", of, e.KeyHeader)
	}
	isFree := func(name string) bool { return effect.IsFreeHeader(name) && !strings.EqualFold(name, e.KeyHeader) }
	if e.TokenHeader != "" && !isFree(e.TokenHeader) && !strings.EqualFold(e.TokenHeader, "Authorization") {
		r.refuse("%sTokenHeader must name a header that has no other job, not %.50q", of, e.TokenHeader)
	}
	if !httpguts.ValidHeaderFieldValue(e.Token) {
		r.refuse("%sToken has a line break or another control character: trim it", of)
	}
	for _, name := range slices.Sorted(maps.Keys(e.Header)) {
		if !isFree(name) || !httpguts.ValidHeaderFieldValue(e.Header[name]) {
			r.refuse("%sHeader can't have %.50q: it is malformed, or the request sets it itself", of, name)
		}
	}
}
