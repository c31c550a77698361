package effects

import (
	"strings"
	"testing"

	"comanda/store/outbox"
)

// nestedFailureOf is the reason for which a success leaves a plain ticket in doubt, or "".
func nestedFailureOf(r outbox.Reply) string {
	if judged := r.For(outbox.StepUse{}); judged.Evidence != r.Evidence {
		return judged.Detail
	}
	return ""
}

func TestFailureBelowTheTopLevel(t *testing.T) {
	own := TargetConfig{Name: "charge", AcceptPlain: true}
	form := map[string]string{"Content-Type": "application/x-www-form-urlencoded"}
	const declined = `{"status":"COMPLETED","captures":[{"status":"DECLINED"}]}`
	tried := func(list string) outbox.Request { return outbox.Request{Body: []byte(`{"tries":` + list + `}`)} }
	for _, c := range []struct {
		conf     TargetConfig
		request  outbox.Request
		response string
		want     string // in the reason; "" if there is no failure
	}{
		{own, outbox.Request{}, declined, "its status is DECLINED"},
		{own, outbox.Request{}, `{"data":{"capture":{"userErrors":[{"message":"no"}]}}}`, "it names usererrors"},
		{own, outbox.Request{}, `{"id":1,"status":"succeeded","payment":{"status":"FAILED"}}`, "its status is FAILED"},
		{own, outbox.Request{}, `{"data":{"charge":{"transaction":{"id":"T1","status":"PROCESSOR_DECLINED"}}}}`, "its status is PROCESSOR_DECLINED"},
		{own, outbox.Request{}, `{"capture":{"status":"NO_FUNDS_DECLINED"}}`, "its status is NO_FUNDS_DECLINED"},
		{own, outbox.Request{}, `{"capture":{"outcome":"gatewayRejected"}}`, "its outcome is gatewayRejected"},
		{own, outbox.Request{}, `{"capture":{"status":{"code":"Settlement Declined"}}}`, "its status is Settlement Declined"},
		{own, outbox.Request{}, `{"capture":{"status":"NO_ERROR","result":"the first of 2 tries was declined"}}`, ""},
		{own, outbox.Request{}, `[{"success":false}]`, "success is false"},
		{own, outbox.Request{}, `{"data":{"capture":{"userErrors":[],"status":"active"}},"address":{"state":"denied"}}`, ""},

		{own, outbox.Request{Body: []byte(`{"status":"cancelled"}`)}, `{"booking":{"id":1,"status":"CANCELLED"}}`, ""},
		{own, tried(`[{"status":"failed","errors":["x"]}]`), `{"tries":[{"id":1,"status":"failed","errors":["x"]}]}`, ""},
		{own, outbox.Request{Body: []byte(`tries[0][status]=failed`), Header: form}, `{"tries":[{"id":1,"status":"failed"}]}`, ""},
		{own, outbox.Request{Body: []byte(`{"tries":[{"status":"declined"}]}`)}, declined, "its status is DECLINED"},
		{own, tried(`[{"id":"a","status":"failed"}]`), `{"tries":[{"id":"a","status":"failed"}]}`, ""},
		{own, tried(`[{"id":"a","status":"failed"}]`), `{"tries":[{"id":"b","status":"failed"}]}`, "its status is failed"},
		{own, tried(`[{"status":"failed"}]`), `{"tries":[{"status":"failed"},{"status":"failed"}]}`, "its status is failed"},
		{own, outbox.Request{Body: []byte(`tries[0][id]=a&tries[0][status]=failed`), Header: form},
			`{"tries":[{"id":"b","status":"failed"}]}`, "its status is failed"},

		{own, outbox.Request{}, `{"order":{"id":1,"status":"completed","payment":{"status":"declined"}}}`, "its status is declined"},
		{own, outbox.Request{}, `{"data":{"status":"completed"},"payment":{"status":"declined"}}`, "its status is declined"},
		{own, outbox.Request{}, `{"order":{"payment_status":"declined"}}`, "its payment_status is declined"},
		{own, outbox.Request{}, `{"id":1,"status":"succeeded","payment_status":"card_declined"}`, "its payment_status is card_declined"},
		{own, outbox.Request{}, `{"shipping":{"status":"failed"}}`, "its status is failed"},
		{own, outbox.Request{}, `{"data":{"chargeCustomer":{"status":"declined"}}}`, "its status is declined"},
		{own, outbox.Request{}, `{"data":{"createCustomer":{"userErrors":[{"message":"no"}]}}}`, "it names usererrors"},
		{own, outbox.Request{}, `{"data":{"setMetadata":{"success":false}}}`, "success is false"},
		{own, outbox.Request{}, `{"customer":{"payment":{"status":"declined"}}}`, "its status is declined"},
		{own, outbox.Request{}, `{"customer":{"status":"rejected","billing_address":{"state":"denied"}}}`, ""},
		{own, outbox.Request{}, strings.Repeat(`{"a":[`, 4000) + declined + strings.Repeat("]}", 4000), "its status is DECLINED"},
		{own, outbox.Request{}, `{"charge":{"refunded":false,"refund_status":"failed"},"metadata":{"status":"failed"}}`, ""},

		{own, outbox.Request{IsUndo: true}, declined, "its status is DECLINED"},
		{own, outbox.Request{IsUndo: true}, `{"payment":{"refund_status":"failed"}}`, "its refund_status is failed"},
		{own, outbox.Request{IsUndo: true}, `{"payment":{"status":"voided","refunded":false}}`, ""},
		{own, outbox.Request{}, `{"payment":{"status":"voided"}}`, "its status is voided"},
		{taught, outbox.Request{}, `{"subscription":{"status":"cancelled"}}`, ""},
		{taught, outbox.Request{}, `{"status":"queued","payment":{"status":"declined"}}`, "its status is declined"},
		{TargetConfig{Name: "charge"}, outbox.Request{}, `{"id":1,"status":"succeeded","payment":{"status":"FAILED"}}`, "its status is FAILED"},
		{TargetConfig{Name: "refund"}, outbox.Request{}, `{"id":1,"status":"succeeded","order":{"status":"cancelled"}}`, ""},
		{TargetConfig{Name: "refund"}, outbox.Request{}, `{"id":"r3","status":"ok","charge":{"status":"failed"}}`, "its status is failed"},
		{TargetConfig{Name: "inventory"}, outbox.Request{}, `{"id":1,"status":"ok","product":{"status":"LINE_REJECTED"}}`, "its status is LINE_REJECTED"},
		{TargetConfig{Name: "charge", AcceptPlain: true, Dialect: stubborn{verdict: "done"}}, outbox.Request{}, declined, ""},
		{TargetConfig{Name: "charge", AcceptAny: true}, outbox.Request{}, declined, ""},
		{TargetConfig{Name: "charge", AcceptPlain: true, Dialect: judging{}}, outbox.Request{}, declined, "its status is DECLINED"},
		{TargetConfig{Name: "charge", AcceptPlain: true, EffectPolicy: outbox.EffectPolicy{Delivery: outbox.AtLeastOnce}},
			outbox.Request{}, declined, ""},
	} {
		got := nestedFailureOf(answered(t, c.conf, c.request, 200, "", c.response))
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s after %s gives %q, want %q", c.response, c.request.Body, got, c.want)
		}
	}
}

// The top level of a plain ticket's 201 may have any unknown state, so only this check sees a decline there.
func TestCompoundFailureAtTheTopOfA201(t *testing.T) {
	for body, want := range map[string]bool{`{"status":"CARD_DECLINED"}`: true, `{"status":"active","note":"was_declined"}`: false} {
		got := nestedFailureOf(answered(t, plainService, outbox.Request{}, 201, "", body))
		if (got != "") != want {
			t.Errorf("%s gives %q", body, got)
		}
	}
}

func TestNestedFailureNamesItsPath(t *testing.T) {
	for body, path := range map[string]string{
		`{"a":{"status":"done"},"payment":{"status":"declined"},"z":{"status":"done"}}`: ".payment.status",
		`{"captures":[{"status":"done"},{"status":"declined"},{"status":"done"}]}`:      ".captures[].status",
		`[{"userErrors":["no"]}]`: ".[].userErrors",
	} {
		got := nestedFailureOf(answered(t, plainService, outbox.Request{}, 200, "", body))
		if !strings.Contains(got, "(at "+path+")") || !strings.Contains(got, "success-words") || strings.Contains(got, "fail-when") {
			t.Errorf("%s gives %q", body, got)
		}
	}
}

func TestNestedFailureAdvisesNoAnswerFlag(t *testing.T) {
	const body = `{"id":"r3","status":"ok","charge":{"status":"failed"}}`
	got := nestedFailureOf(answered(t, TargetConfig{Name: "refund"}, outbox.Request{}, 200, "", body))
	if !strings.HasSuffix(got, "success-words") {
		t.Errorf("the reason is %q", got)
	}
}
