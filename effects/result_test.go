package effects

import (
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"io"
	"net/http"
	"strings"
	"testing"

	"comanda/store/outbox"
)

const missingResult = "missing"

func wantResult(t *testing.T, c TargetConfig, response fixedResponse, want string) {
	t.Helper()
	r := NewTarget(c, response).Send(t.Context(), stepRequest)
	got := r.Result
	if r.ResultIsLost {
		got += missingResult
	}
	if r.Evidence != outbox.Happened || got != want {
		t.Errorf("%.60q with %v is %s with the result %.60q, want %q", response.body, response.header, r.Evidence, got, want)
	}
}

func TestResultIsWholeOrMissing(t *testing.T) {
	for _, c := range []struct {
		query, token, id string
		isKept           bool
	}{
		{"warehouse=northgate", "", "northgate-0017", true},
		{"v=2024-06-20&site=NorthGate2", "", "NorthGate2-2024-06-20", true},
		{"tenant_id=7f3a9c1e5b", "", "7f3a9c1e5b-1", true},
		{"", "AC7f3a9c1e:Zq8xK2mPv7", "AC7f3a9c1e", true},
		{"", "AC7f3a9c1e:Zq8xK2mPv7", "Zq8xK2mPv7", false},
		{"", "sk_7f3a9c1e:", "sk_7f3a9c1e", false},
		{"", "7f3a9c1e5b:api_token", "7f3a9c1e5b", false},
		{"", `me:se/cr\et-1`, `\u0073e\/cr\\et-1`, false},
		{"api_key=northgate", "", "northgate", false},
		{"k=Zq8x%2FK2mPv7", "", "Zq8x%2fK2mPv7", false},
		{"", "", "whsec_signing", false},
	} {
		conf := chargeEffect
		conf.URL += "?" + c.query
		conf.Token = c.token
		conf.Auth = "basic"
		conf.SignsWith = func() []string { return []string{"whsec_signing"} }
		response := fixedResponse{body: `{"id":"` + c.id + `","n":1.10}`}
		if !c.isKept {
			wantResult(t, conf, response, missingResult)
			continue
		}
		wantResult(t, conf, response, response.body)
		receipt := NewTarget(conf, response).Send(t.Context(), stepRequest).Receipt
		if receipt != c.id {
			t.Errorf("the id %s is followed as %s", c.id, receipt)
		}
	}
}

func compressed[W io.WriteCloser](newWriter func(io.Writer) W, text string) string {
	var b strings.Builder
	w := newWriter(&b)
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return b.String()
}

func TestResultIsDecodedOrMissing(t *testing.T) {
	const id = `{"id":"é"}`
	bareDeflate := func(w io.Writer) *flate.Writer {
		writer, _ := flate.NewWriter(w, flate.BestSpeed)
		return writer
	}
	zipped := compressed(gzip.NewWriter, id)
	for _, c := range []struct{ contentType, coding, body, want string }{
		{"application/json", "gzip", "", ""},
		{"text/plain", "", "ok", ""},
		{"application/json", "", "Notice: " + id, missingResult},
		{"text/plain", "", ` {"id":`, missingResult},
		{"", "", "\x00[\x001\x00]", missingResult},
		{"application/json; charset=utf-8", "", "{\"id\":\"\xe9\"}", missingResult},
		{"application/json; charset=shift_jis", "", "[\"\x93\xfa\"]", `["日"]`},
		{"application/json; charset=shift_jis", "", "[\"\xff\"]", missingResult},
		{"application/json; charset=gbk", "", "[\"\xc3\xa9\"]", `["茅"]`},
		{"application/json; charset=iso-8859-1", "", "[\"\xe9\"]", `["é"]`},
		{"", "GZIP", zipped, id},
		{"", "deflate", compressed(bareDeflate, id), id},
		{"", "gzip, deflate", compressed(zlib.NewWriter, zipped), id},
		{"", "gzip", zipped[:len(zipped)-1], missingResult},
		{"", "gzip", compressed(gzip.NewWriter, id+strings.Repeat(" ", maxPage)), missingResult},
		{"", "br", "abc", missingResult},
	} {
		response := fixedResponse{c.body, http.Header{"Content-Type": {c.contentType}, "Content-Encoding": {c.coding}}}
		for _, mode := range []outbox.DeliveryMode{outbox.ExactlyOnce, outbox.AtLeastOnce} {
			conf := chargeEffect
			conf.Delivery = mode
			conf.AcceptAny = mode == outbox.ExactlyOnce
			wantResult(t, conf, response, c.want)
		}
	}
	unread := weighed(t, chargeEffect, "200 abc", http.Header{"Content-Encoding": {"br"}})
	if unread.Evidence != outbox.Doubtful {
		t.Errorf("a body that may hide a failure is %s", unread.Evidence)
	}
}
