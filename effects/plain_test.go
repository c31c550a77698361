package effects

import (
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"comanda/store/outbox"
)

var (
	plainService = TargetConfig{AcceptPlain: true, Done202: true}
	followed     = TargetConfig{AcceptPlain: true} // it has a lookup
	taught       = TargetConfig{AcceptPlain: true, SuccessWords: []string{"queued", "Cancelled", "1"}}
)

func TestPlainSuccess(t *testing.T) {
	for _, c := range []struct {
		conf    TargetConfig
		want    outbox.Evidence
		answers []string
	}{
		{plainService, outbox.Happened, []string{`200`, `201`, `204`, `205`, "200  \r\n", `200 OK`, `200 Thanks, no error here`, `200 Queued. Thank you.`, `200 Error report saved`, `200 [OK] sent`, `200 []`, `200 [1,2]`,
			`200 true`, `200 null`, `200 42`, `200 "thanks"`, `200 {}`, `200 {"status":"sent"}`, `200 [{"state":"Delivered"}]`, `200 <?xml version="1.0"?><Response/>`,
			`202`, `202 Accepted`, `202 {"status":"queued"}`, `200 {"status":"received"}`, `201 {"id":1,"status":"created"}`, "200 \xff\x00"}},
		{plainService, outbox.Happened, []string{`200 [{"error":"full"}]`, `200 {"data":{"id":1,"status":"failed"}}`, `200 {"ok":true,"job":{"errors":["x"]}}`,
			`200 {"subscription":{"status":"pending"}}`, `200 {"user":{"status":"active"}}`, `200 {"received":true,"payment":{"status":"canceled"}}`}},
		{plainService, outbox.Accepted, []string{`200 {"status":"pending"}`, `202 {"status":"processing"}`}},
		{plainService, outbox.Doubtful, []string{`200 <!DOCTYPE html><title>Log in</title>`, "200 \n<html>", `202 <br /><b>Warning</b>`, `200 {"status":"parked"}`,
			`200 {"status":"failed"`, `200 {"id":1,"id":2}`, `200 [{"id":1`, `200 Error: no such user`, `200 Failed.`, `200 ERROR`, `200 "failed"`, `200 false`, "200 " + strings.Repeat("a", maxAnswer+1)}},
		{plainService, outbox.Unknown, []string{`200 {"ok":false}`, `200 {"error":{"status":"x"}}`, `200 {"status":{"code":"error"}}`, `500`, `302`}},
		{plainService, outbox.Failed, []string{`200 {"id":1,"status":"failed"}`}},
		{followed, outbox.Accepted, []string{`202`, `202 Accepted`, `202 {"id":1}`, `200 {"status":"queued"}`, `200 {"job":{"status":"pending"}}`}},
		{followed, outbox.Happened, []string{`204`, `200 {"status":"sent"}`}},
		{taught, outbox.Happened, []string{`202 {"status":"queued"}`, `202 queued`, `200 cancelled`, `200 {"status":1}`,
			`200 {"id":1,"status":"cancelled","items":[{"status":"voided"}]}`, `200 {"status":"queued","job":{"state":"waiting"}}`}},
		{taught, outbox.Unknown, []string{`200 {"status":"queued","error":"no such user"}`}},
		{TargetConfig{}, outbox.Unknown, []string{`204`, `200 OK`, `200 []`, `200 <html>`}},
		{TargetConfig{}, outbox.Doubtful, []string{`200 {"status":"sent"}`, `200 {"status":"delivered"}`}},
	} {
		for _, text := range c.answers {
			if r := weighed(t, c.conf, text, nil); r.Evidence != c.want || (r.Unreachable && c.want != outbox.Unknown) {
				t.Errorf("%.80q is %+v, want %s", text, r, c.want)
			}
		}
	}
	html := http.Header{"Content-Type": {"text/html"}}
	if text, page := weighed(t, plainService, `200 ok`, html), weighed(t, plainService, `200 <meta http-equiv="refresh">`, html); text.Evidence != outbox.Happened || page.Evidence != outbox.Doubtful {
		t.Errorf("as text/html, ok is %s and a page is %s", text.Evidence, page.Evidence)
	}
}

func TestPlainLookup(t *testing.T) {
	for want, answers := range map[outbox.LookupResult][]string{
		outbox.Found:        {`200 {"id":1}`, `200 {"status":"delivered"}`, `200 sent`, `200 "done"`},
		outbox.FoundPending: {`202`, `202 {}`, `200 {"status":"queued"}`, `200 pending`},
		outbox.FoundFailed:  {`200 {"status":"failed"}`},
		outbox.Absent:       {`404 {}`, `404`, `404 not found`},
		outbox.Unclear:      {`204`, `200`, `200 ok`, `200 []`, `200 null`, `200 {}`, `200 {"status":"ok","count":0}`, `200 {"status":"parked"}`, `200 {"status":"sent","data":null}`},
		outbox.CouldNotAsk:  {`200 <html>`, `404 <html>`, `500`, `302`},
	} {
		for _, text := range answers {
			status, body, _ := strings.Cut(text, " ")
			code, _ := strconv.Atoi(status)
			target := NewTarget(followed, failing{})
			a := target.read(t.Context(), &http.Response{StatusCode: code, Body: io.NopCloser(strings.NewReader(body))}, maxAnswer)
			if f := target.tell(a, outbox.Outgoing{}); f.Lookup != want {
				t.Errorf("%s is %+v, want %s", text, f, want)
			}
		}
	}
}

func TestOwnPayloadKeepsItsMembers(t *testing.T) {
	for payload, want := range map[string]string{
		`{"a": 1}`:                                      `{"order_id":"U","effect_type":"mail","effect_key":"k","a":1}`,
		`{"a":1,"order_id":"U"}`:                        `{"order_id":"U","effect_type":"mail","effect_key":"k","a":1}`,
		`{"a":1,"order_id":424242}`:                     `{"effect_type":"mail","effect_key":"k","a":1,"order_id":424242}`,
		`{"effect_key":null,"effect_type":1}`:           `{"order_id":"U","effect_key":null,"effect_type":1}`,
		`{"Order_ID":7,"id":1,"ID":2}`:                  `{"order_id":"U","effect_type":"mail","effect_key":"k","Order_ID":7,"id":1,"ID":2}`,
		`{"order_id":1,"effect_type":2,"effect_key":3}`: `{"order_id":1,"effect_type":2,"effect_key":3}`,
	} {
		if got, err := Body(payload, "U", "mail", "k"); err != nil || string(got) != want {
			t.Errorf("%s\ngot  %s (%v)\nwant %s", payload, got, err, want)
		}
	}
}

func TestRejectionInAnOddEncodingIsNoSuccess(t *testing.T) {
	const declined = `{"id":"x","status":"declined"}`
	for body, label := range map[string]string{
		declined:         "utf-16",
		"Error: no user": "utf-16",
		"\ufeff" + declined[:29] + ",\"m\":\"\xe9\"}": "",
		"\xfe\xff\x00{\x00\"\x00":                     "",
	} {
		header := http.Header{"Content-Type": {"application/json; charset=" + label}}
		if r := weighed(t, plainService, "200 "+body, header); r.Evidence == outbox.Happened {
			t.Errorf("%q as %q is a success", body, label)
		}
	}
}
