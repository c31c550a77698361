package effects

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/schema/charset"
	"comanda/schema/effect"
	"comanda/schema/retryafter"
	"comanda/schema/translate"
	"comanda/store/outbox"
)

// How much of an answer is read, in bytes.
const (
	maxAnswer = 64 << 10
	maxPage   = 2 << 20 // of a list of refunds
)

// answer is a target's HTTP response.
type answer struct {
	status           int
	header           http.Header
	tooLong          bool
	body             []byte                     // in UTF-8; nil unless it is whole
	raw              []byte                     // all that came of the body, in its own character set
	from             *Target                    // may be nil
	replayed         bool                       // it is marked as a stored answer
	object           map[string]json.RawMessage // nil when the body is not one JSON object
	json             bool                       // it is JSON of some kind
	ambiguous        bool                       // it is an object that names a member twice, and may say anything
	isOfKit          bool                       // a header has its outcome, and its body is a function's value, which says nothing to comanda
	hasDialectReason bool                       // the dialect has picked its reason from the body
	retryAfter       time.Duration
	location         string   // of a redirect, without its query; it may hold a secret
	cause            string   // why the vendor answers so, where the status misleads; ""
	key              string   // the idempotency key that it says it belongs to; "" when it names none
	cut              error    // the body did not arrive whole, or is too long
	secrets          []string // our secrets, to be hidden if the target echoes them

	credentials []string // those of the secrets that no result may contain
	undecoded   bool     // its Content-Encoding is unknown, or does not fit the body
	invalidText bool     // its body is not valid in its character set
}

// read takes in a response, and at most so many bytes of its body.
func (t *Target) read(ctx context.Context, res *http.Response, most int) *answer {
	a := &answer{status: res.StatusCode, header: res.Header, retryAfter: retryafter.Read(res.Header, t.now()), secrets: t.secrets, credentials: t.credentials, from: t,
		key: strings.Trim(res.Header.Get("Idempotency-Key"), `"`), replayed: isReplay(res.Header)}
	if a.isRedirect() {
		a.location = whereTo(res)
	}
	if res.StatusCode < 200 { // a switch of protocols: the body is the bare connection, which knows no deadline
		a.cut = errors.New("it speaks another protocol")
		return a
	}
	body, err := io.ReadAll(io.LimitReader(res.Body, int64(most)+1))
	a.raw = body
	if err != nil {
		a.cut = cmp.Or(ctx.Err(), err) // the end of the time says more than the broken read that it causes
		return a
	}
	if t.isOwnEffect() {
		content, ok := decompressed(body, res.Header, most)
		if !ok {
			a.body = body
			a.undecoded = true
			return a
		}
		a.raw = content
	}
	if len(a.raw) > most {
		a.tooLong = true
		a.cut = fmt.Errorf("its answer is longer than %d KiB", most>>10)
		return a
	}
	a.body, err = a.decode(a.raw)
	if err != nil {
		// Without its mark, a body that was meant as JSON still begins so, and does not pass for plain text.
		a.body = bytes.TrimLeft(a.raw, "\x00\ufeff\ufffd")
		a.invalidText = true
	} else {
		a.object = object(a.body)
		a.json = a.object != nil || json.Valid(a.body)
	}
	a.ambiguous = a.json && a.object == nil && a.beginsAsObject()
	a.isOfKit = t.isKit() && a.header.Get(effect.OutcomeHeader) != ""
	dialect, explains := t.conf.Dialect.(interface{ Cause(int, []byte) string })
	if explains && !a.ok() {
		a.cause = dialect.Cause(a.status, a.body)
	}
	return a
}

// decode returns bytes of the body in UTF-8.
func (a *answer) decode(raw []byte) ([]byte, error) {
	return charset.Decode(raw, charset.Declared(a.header.Get("Content-Type")))
}

// replayHeader matches Stripe's Idempotent-Replayed and its spellings elsewhere.
var replayHeader = regexp.MustCompile(`(?i)^(x-)?idempoten(t|cy)-(key-)?replay(ed)?$`)

func isReplay(h http.Header) bool {
	for name, values := range h {
		if replayHeader.MatchString(name) {
			return !slices.Contains([]string{"false", "0", "no", "?0", ""}, strings.ToLower(values[0]))
		}
	}
	return false
}

// whereTo is where a redirect points, without a query.
func whereTo(res *http.Response) string {
	const unreadable = "an address that can't be read"
	u, err := url.Parse(res.Header.Get("Location"))
	if err != nil {
		return unreadable
	}
	if u.String() == "" {
		return unreadable
	}
	if res.Request != nil && res.Request.URL != nil {
		u = res.Request.URL.ResolveReference(u)
	}
	return clean(u.Scheme+"://"+u.Host+u.EscapedPath(), 200)
}

// object reads one JSON object with nothing after it and no name twice, upper and lower case alike; anything else is nil.
func object(body []byte) map[string]json.RawMessage {
	members, _, err := objectMembers(body)
	if err != nil {
		return nil
	}
	o := make(map[string]json.RawMessage, len(members))
	names := make(map[string]bool, len(members))
	for _, m := range members {
		o[m.name] = m.value
		names[m.folded] = true
	}
	if len(names) < len(members) {
		return nil
	}
	return o
}

// dateHeader is the Date of a gateway's response in Unix milliseconds, or 0. What is no JSON may be a proxy's page.
func (t *Target) dateHeader(a *answer) int64 {
	if outbox.Family(t.conf.Name) != outbox.LedgerRefund || !a.json {
		return 0
	}
	date, err := http.ParseTime(a.header.Get("Date"))
	if err != nil {
		return 0
	}
	return date.UnixMilli()
}

// isToAnother reports whether the answer names another key. If a target or a proxy answers one request twice on a
// reused connection, the second answer would otherwise pass for that of the next request.
func (a *answer) isToAnother(key string) bool { return a.key != "" && a.key != key }

// isObject reports whether the body is one JSON object. The field json is true of other JSON too.
func (a *answer) isObject() bool { return a.object != nil }

func (a *answer) ok() bool { return a.status >= 200 && a.status < 300 }

func (a *answer) isRedirect() bool { return a.status >= 300 && a.status < 400 }

// isWhole reports whether the body was read to its end.
func (a *answer) isWhole() bool { return a.cut == nil }

// isBlank reports whether nothing but white space was read of the body.
func (a *answer) isBlank() bool { return len(bytes.TrimSpace(a.body)) == 0 }

func (a *answer) beginsAsObject() bool { return bytes.HasPrefix(bytes.TrimSpace(a.body), []byte("{")) }

// text is a member as text, without our secrets.
func (a *answer) text(name string) string { return a.hide(scalar(a.object[name])) }

// hide removes our secrets from a target's text, also as they would stand in an address.
func (a *answer) hide(s string) string { return masked(s, a.secrets) }

func masked(s string, secrets []string) string {
	for _, secret := range secrets {
		if len(s) < len(secret) { // no escape makes it shorter, and most texts are empty
			continue
		}
		for _, written := range []string{secret, url.QueryEscape(secret), url.PathEscape(secret)} {
			s = strings.ReplaceAll(s, written, "[token]")
		}
	}
	return s
}

// shortestKey is how long a value in the query of an address must be to count as a secret, in bytes: shorter ones
// would blank out common words.
const shortestKey = 8

// secrets returns the token and the query values of the addresses that may be tokens, both raw and decoded. credentials
// are those that are taken to be tokens.
func (c TargetConfig) secrets() (all, credentials []string) {
	if c.Token != "" {
		all = append(all, c.Token)
		credentials = append(credentials, c.Token)
	}
	for _, address := range []string{c.URL, c.LookupURL} {
		u, err := url.Parse(address)
		if err != nil {
			continue
		}
		for pair := range strings.SplitSeq(u.RawQuery, "&") {
			name, value, _ := strings.Cut(pair, "=")
			decoded, _ := url.QueryUnescape(value)
			for _, v := range []string{value, decoded} {
				if len(v) < shortestKey || strings.Contains(v, "{") {
					continue
				}
				all = append(all, v)
				if isCredential(name, cmp.Or(decoded, value)) {
					credentials = append(credentials, v)
				}
			}
		}
	}
	return all, credentials
}

func (a *answer) statusLine() string {
	return strings.TrimSpace(fmt.Sprintf("%d %s", a.status, http.StatusText(a.status)))
}

// translatableReason is the status with the target's message, for a person who may speak another language.
func (a *answer) translatableReason() error {
	_, sentence := a.explain()
	return sentence
}

// reason is translatableReason in English, with its cause.
func (a *answer) reason() outbox.Reason {
	cause, sentence := a.explain()
	return outbox.Reason{Detail: sentence.Error(), Cause: cause}
}

// explain puts an answer into a sentence. The cause is the zero value if all the words are the target's.
func (a *answer) explain() (none outbox.Cause, sentence error) {
	s := a.statusLine()
	cause := translate.Phrase(a.cause)
	m := a.message()
	if m == "" && a.status >= 400 && a.isWhole() {
		m = a.beginning()
	}
	switch {
	case a.location != "" && cause == "":
		return a.moved(), translate.Errorf("the service moved to %s (%s)", a.conceal(a.location), s)
	case a.location != "":
		return a.moved(), translate.Errorf("the service moved to %s (%s): %s", a.conceal(a.location), s, cause)
	case cause != "":
		return outbox.NewCause(outbox.CauseAnswered, "kind", "explained", "answer", s, "hint", a.cause), translate.Errorf("%s: %s", s, cause)
	case m != "":
		return none, errors.New(s + ": " + m)
	case a.cut != nil:
		return outbox.NewCause(outbox.CauseAnswered, "kind", "cut", "answer", s, "failure", plain(a.cut)),
			translate.Errorf("%s, but its body did not arrive whole: %s", s, translate.Phrase(plain(a.cut)))
	case a.invalidText:
		return outbox.NewCause(outbox.CauseAnswered, "kind", "charset", "answer", s), translate.Errorf("%s, in an unknown character set", s)
	case !a.isObject() && !a.needsNoBody():
		return outbox.NewCause(outbox.CauseAnswered, "kind", "not_json", "answer", s), translate.Errorf("%s, and not a JSON object", s)
	}
	return none, errors.New(s)
}

// needsNoBody reports whether an answer's status tells all, so that its lack of JSON is no part of the reason.
func (a *answer) needsNoBody() bool {
	return a.status == http.StatusNoContent || (a.status >= 400 && len(a.body) == 0)
}

func (a *answer) moved() outbox.Cause {
	return outbox.NewCause(outbox.CauseAnswered, "kind", "moved", "address", a.conceal(a.location), "answer", a.statusLine(), "hint", a.cause)
}

// message is the target's own sentence in its answer, or "".
func (a *answer) message() string {
	if len(a.object) == 0 {
		return ""
	}
	for _, name := range []string{"message", "error", "detail", "title", "code"} {
		if m := clean(a.conceal(scalar(a.object[name])), 200); m != "" {
			return m
		}
	}
	if _, says := a.outageWithin(); says != "" {
		return clean(a.conceal(says), 200)
	}
	if m := clean(a.conceal(scalar(a.object["errors"])), 200); m != "" {
		return m
	}
	var inner struct{ Message string }
	if err := json.Unmarshal(a.object["error"], &inner); err != nil {
		return ""
	}
	if inner.Message == "" {
		return ""
	}
	return clean(a.conceal(inner.Message), 200)
}
