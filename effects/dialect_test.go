package effects

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/schema/translate"
	"comanda/store/outbox"
)

// stubborn is a dialect that has one verdict for every answer.
type stubborn struct {
	ownFormat
	verdict string
}

func (s stubborn) Answer(string, int, http.Header, []byte) (outbox.Verdict, error) {
	return outbox.Verdict{Is: s.verdict}, nil
}

func (s stubborn) Found(outbox.Outgoing, int, http.Header, []byte) (outbox.Verdict, error) {
	return outbox.Verdict{Is: s.verdict}, nil
}

func TestWordsWithinTheStatus(t *testing.T) {
	for _, verdict := range outbox.Verdicts {
		conf := TargetConfig{Dialect: stubborn{verdict: verdict}}
		for status := 200; status < 600; status++ {
			text, ok := strconv.Itoa(status)+" {}", status < 300
			got, plain := weighed(t, conf, text, nil), weighed(t, TargetConfig{}, text, nil)
			mayReject := ok || slices.Contains([]int{400, 402, 410, 413, 415, 422}, status) || (verdict == "refused" && status == 404)
			if (got.Evidence == outbox.Happened) != (ok && verdict == "done") || (got.Evidence == outbox.Rejected) != (mayReject && (verdict == "rejected" || verdict == "refused")) ||
				(!mayReject && got.Final) || (!mayReject && status != 404 && status != 409 && (status != 423 || verdict != "offline") && got.Evidence != plain.Evidence) {
				t.Errorf("%q makes %+v of %d", verdict, got, status)
			}
			f := NewTarget(conf, failing{}).tell(&answer{status: status, json: true}, outbox.Outgoing{})
			isAbsent := (ok || status == 404) && verdict == "absent" || ok && verdict == "unchanged"
			if (f.Lookup == outbox.Found) != (ok && verdict == "done") || (f.Lookup == outbox.Absent) != isAbsent {
				t.Errorf("%q makes %+v of a lookup's %d", verdict, f, status)
			}
		}
	}
}

// Once a person has said that it was not ours, only a new key gets past a stored "already refunded".
func TestRefusalAsMadeBeforeSpendsTheKey(t *testing.T) {
	for text, final := range map[string]bool{"400 {}": true, "409 {}": false, "200 {}": false} {
		if r := weighed(t, TargetConfig{Dialect: stubborn{verdict: "ask"}}, text, nil); r.Evidence != outbox.Unknown || !r.MadeBefore || r.Final != final {
			t.Errorf("%s is %+v", text, r)
		}
	}
}

func TestAnswersThatADialectCannotRead(t *testing.T) {
	sized := func(n int) string { return `{"a":"` + strings.Repeat("x", n-8) + `"}` }
	for _, c := range []struct{ body, charset, says string }{
		{sized(maxAnswer), "", ""}, {sized(maxAnswer + 1), "", "longer than 64 KiB"}, {"<html>", "", "not a JSON object"},
		{"\ufeff{}", "", ""}, {"{\"a\":\"\xf1\"}", "ISO-8859-1", ""}, {"\xff\xfe{\x00}\x00", "", ""}, {"{\"a\":\"\x82\xa0\"}", "Shift_JIS", ""},
		{"{\"a\":\"\xf1\"}", "", "character set"},
	} {
		r := weighed(t, TargetConfig{Dialect: stubborn{verdict: "done"}}, "200 "+c.body, http.Header{"Content-Type": {"application/json; charset=" + c.charset}})
		if want := map[bool]outbox.Evidence{true: outbox.Happened, false: outbox.Unknown}[c.says == ""]; r.Evidence != want || !strings.Contains(r.Detail, c.says) {
			t.Errorf("%.20q is %+v, want %s and %q", c.body, r, want, c.says)
		}
	}
}

func TestTryInSpanish(t *testing.T) {
	for want, do := range map[string]func(net.Conn, *evil){
		"son correctos": answers(200, `{}`), "el token es incorrecto": answers(401, `{}`), "y no con un objeto JSON: revise la dirección": answers(200, `<html>`),
	} {
		e := rawGateway(t, do)
		says, err := NewTarget(TargetConfig{URL: e.url, LookupURL: e.url + "/{key}", Timeout: time.Minute}, nil).Try(translate.WithLanguage(t.Context(), "es"))
		if err != nil {
			says = translate.In(err, "es")
		}
		if !strings.Contains(says, want) {
			t.Errorf("%q, want %q", says, want)
		}
	}
	cause := answer{status: 401, cause: "the key may only read: give it Read/Write under WooCommerce > Settings > Advanced > REST API"}
	if says := translate.In(cause.translatableReason(), "es"); !strings.Contains(says, "la llave de API solo puede leer") {
		t.Errorf("a preset's cause: %s", says)
	}
}

func TestTry(t *testing.T) {
	for want, do := range map[string]func(net.Conn, *evil){
		"are right": answers(200, `{"errors":[]}`), "seem right": answers(404, `{}`), "token is wrong": answers(401, `{}`), "lacks a right": answers(403, `{}`),
		"check the address": answers(200, `<html>`), "ACCESS_DENIED": answers(200, `{"errors":["ACCESS_DENIED"]}`),
	} {
		e := rawGateway(t, do)
		says, err := NewTarget(TargetConfig{URL: e.url, LookupURL: e.url + "/{key}", Timeout: time.Minute}, nil).Try(t.Context())
		if good := want == "are right" || want == "seem right"; good != (err == nil) || !strings.Contains(fmt.Sprint(says, err), want) || e.requests.Load() != 1 || e.last.Method != "GET" {
			t.Errorf("%q, %v after %d requests, want %q after one GET", says, err, e.requests.Load(), want)
		}
	}
}
