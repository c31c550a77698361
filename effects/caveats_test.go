package effects

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/store/outbox"
)

var (
	lastStep     = outbox.StepUse{}
	withNextStep = outbox.StepUse{HasDependents: true}
	withOnEnd    = outbox.StepUse{HasOnEnd: true}
	withFailWhen = outbox.StepUse{HasFailWhen: true, HasDependents: true, HasOnEnd: true}

	defaultCharge = TargetConfig{Name: "charge", AcceptPlain: true, Done202: true, Assumes202: true}
)

func TestRefusalInA2xx(t *testing.T) {
	signed, takesAny, read := atLeastOnceMail, atLeastOnceMail, atLeastOnceMail
	signed.Sign = func(http.Header, string, time.Time, []byte) {}
	takesAny.AcceptAny = true
	read.ReadOnly = true
	for _, body := range []string{`{"ok":false,"error":"token_revoked"}`, `{"success":false}`, `{"isSuccess":"False"}`, `{"id":"m1","status":"rejected"}`,
		`{"state":"FAILED"}`, `{"resultCode":"Refused"}`, `{"result":"denied"}`, `{"status":{"code":"DECLINED"}}`, `{"ok":true,"status":"failed"}`,
		`{"status":"cancelled","ok":false}`, `{"message_status":"rejected"}`, `{"rejected":true}`, `Rejected`, `"failed"`} {
		r := answered(t, atLeastOnceMail, outbox.Request{}, 200, "", body)
		if got := r.For(lastStep); got.Evidence != outbox.Rejected || !got.Final || !strings.Contains(got.Detail, "refusal") {
			t.Errorf("%s is %+v", body, got)
		}
		if got := r.For(withFailWhen); got.Evidence != outbox.Happened {
			t.Errorf("%s is %s in spite of fail-when", body, got.Evidence)
		}
		if got := answered(t, atLeastOnceMail, outbox.Request{Body: []byte(body)}, 200, "", body).For(lastStep); got.Evidence != outbox.Happened {
			t.Errorf("the echo of %s is %s", body, got.Evidence)
		}
		for name, c := range map[string]TargetConfig{"signed": signed, "any": takesAny, "GET": read} {
			if got := answered(t, c, outbox.Request{}, 200, "", body).For(lastStep); got.Evidence != outbox.Happened {
				t.Errorf("%s, %s: %s", name, body, got.Evidence)
			}
		}
	}
	got := answered(t, atLeastOnceMail, outbox.Request{}, 200, "", `{"ok":false,"error":"token_revoked"}`).For(lastStep)
	if !strings.Contains(got.Detail, "token_revoked") {
		t.Errorf("the service's reason is lost: %s", got.Detail)
	}
}

func TestEnvelopeIsReadLikeTheTopLevel(t *testing.T) {
	followed, skipsUnknown, listed := defaultCharge, defaultCharge, defaultCharge
	followed.Done202, followed.Assumes202 = false, false
	skipsUnknown.UnknownStatesDone = true
	listed.SuccessWords = []string{"unpaid", "pending"}
	records := []string{`{"id":1,"status":"unpaid"}`, `{"status":"PENDING"}`, `{"state":"requires_action"}`, `{"status":"queued"}`, `{"status":"created"}`,
		`{"status":"captured"}`, `{"payment_status":"unpaid"}`, `{"status":"PENDING_REVIEW"}`, `{"id":1,"paid":false}`, `{"status":"pending","paid":false}`,
		`{"status":"unpaid","paid":false}`, `{"status":"succeeded","paid":true,"refunded":false}`, `{"state":"KO"}`, `{"customer":{"status":"active"}}`}
	for _, c := range []TargetConfig{defaultCharge, followed, skipsUnknown, listed} {
		for _, record := range records {
			flat := answered(t, c, stepRequest, 200, "", record)
			for _, envelope := range []string{`{"data":X}`, `{"result":X}`, `{"response":X}`, `{"transaction":X}`, `{"Payment":X}`, `{"charge":X}`,
				`{"status":"ok","data":X}`, `{"id":7,"status":"succeeded","data":{"payment":X}}`, `{"data":[X]}`} {
				body := strings.Replace(envelope, "X", record, 1)
				r := answered(t, c, stepRequest, 200, "", body)
				for _, use := range []outbox.StepUse{withNextStep, withOnEnd} {
					if got, want := r.For(use), flat.For(use); got.Evidence != want.Evidence {
						t.Errorf("%s for %+v is %s (%s), and without its envelope %s", body, use, got.Evidence, got.Detail, want.Evidence)
					}
				}
			}
		}
	}
}

func TestWhenAnEnvelopeCounts(t *testing.T) {
	takesAny, judged, strict, repeated := defaultCharge, defaultCharge, defaultCharge, atLeastOnceMail
	takesAny.AcceptAny = true
	judged.Dialect = stubborn{verdict: "done"}
	strict.AcceptPlain = false
	for body, want := range map[string]outbox.Evidence{
		`{"id":1,"paid":false}`:                                   outbox.Doubtful,
		`{"id":1,"status":"succeeded","charge":{"paid":"false"}}`: outbox.Doubtful,
		`{"data":{"attributes":{"status":"unpaid"}}}`:             outbox.Doubtful,
		`{"data":{"object":{"paid":false}}}`:                      outbox.Doubtful,
		`{"data":{"status":"unpaid"}}`:                            outbox.Doubtful,
		`{"id":1,"status":"ok","payment":{"status":"PENDING"}}`:   outbox.Accepted,
		`{"id":1,"payment":"pending"}`:                            outbox.Accepted,
	} {
		r := answered(t, defaultCharge, stepRequest, 200, "", body)
		for use, want := range map[outbox.StepUse]outbox.Evidence{withNextStep: want, withOnEnd: want, lastStep: outbox.Happened, withFailWhen: outbox.Happened} {
			if got := r.For(use); got.Evidence != want {
				t.Errorf("%s for %+v is %s, want %s", body, use, got.Evidence, want)
			}
		}
		if got := answered(t, strict, stepRequest, 200, "", body).For(withNextStep); got.Evidence != want {
			t.Errorf("%s is %s with accept = json, want %s", body, got.Evidence, want)
		}
		for _, c := range []TargetConfig{takesAny, judged, repeated} {
			if got := answered(t, c, stepRequest, 200, "", body).For(withNextStep); got.Evidence != outbox.Happened {
				t.Errorf("%s is %s for %+v", body, got.Evidence, c)
			}
		}
		echoed := stepRequest
		echoed.Body = []byte(body)
		if got := answered(t, defaultCharge, echoed, 200, "", body).For(withNextStep); got.Evidence != outbox.Happened {
			t.Errorf("the echo of %s is %s", body, got.Evidence)
		}
		step := outbox.Outgoing{Work: outbox.Work{EffectKey: "comanda.step:run:charge:0"}}
		found := NewTarget(chargeEffect, fixedResponse{body: body}).Lookup(t.Context(), step).For(withNextStep)
		if wantFound := map[outbox.Evidence]outbox.LookupResult{outbox.Doubtful: outbox.Unclear, outbox.Accepted: outbox.FoundPending}[want]; found.Lookup != wantFound {
			t.Errorf("%s to a lookup is %s, want %s", body, found.Lookup, wantFound)
		}
	}
	for _, body := range []string{`{"data":{"id":"c1","name":"Ana","state":"TX"}}`, `{"data":{"address":{"state":"Texas"}}}`, `{"subscription":{"status":"active"}}`,
		`{"data":[{"status":"active"},{"status":"pending"}]}`, `{"id":"re_1","charge":"abcdef"}`, `{"paid":0,"due":500}`, `{"data":{"invoices":[{"paid":false}]}}`} {
		if got := answered(t, defaultCharge, stepRequest, 200, "", body).For(withNextStep); got.Evidence != outbox.Happened {
			t.Errorf("%s is %s: %s", body, got.Evidence, got.Detail)
		}
	}
}

func TestWordsOfSuccessByRole(t *testing.T) {
	undo := stepRequest
	undo.IsUndo = true
	for _, word := range []string{"paid", "CAPTURED", "charged", "updated"} {
		body := `{"id":1,"status":"` + word + `"}`
		for _, c := range []struct {
			conf    TargetConfig
			request outbox.Request
			want    outbox.Evidence
		}{
			{defaultCharge, outbox.Request{}, outbox.Happened},
			{defaultCharge, stepRequest, outbox.Happened},
			{defaultCharge, undo, outbox.Doubtful},
			{TargetConfig{Name: outbox.LedgerRefund}, outbox.Request{}, outbox.Doubtful},
		} {
			if got := answered(t, c.conf, c.request, 200, "", body); got.Evidence != c.want {
				t.Errorf("%s from %s to %+v is %s, want %s", body, c.conf.Name, c.request, got.Evidence, c.want)
			}
		}
	}
	for body, isDone := range map[string]bool{
		`{"id":1,"status":"voided"}`: true, `{"status":"VOIDED","refunded":false}`: true, `{"voided":true}`: true, `voided`: true,
		`{"id":1,"status":"cancelled"}`: false, `{"status":"voided","error":"too late"}`: false, `{"status":"voided","ok":false}`: false,
		`{"status":"declined","voided":true}`: false, `{"status":"voided","refund_status":"failed"}`: false,
	} {
		got := answered(t, defaultCharge, undo, 200, "", body).For(lastStep)
		if (got.Evidence == outbox.Happened) != isDone || got.Evidence == outbox.Failed {
			t.Errorf("%s to an undo is %s", body, got.Evidence)
		}
	}
	if got := answered(t, defaultCharge, stepRequest, 200, "", `{"id":1,"status":"voided"}`); got.Evidence != outbox.Failed {
		t.Errorf("a step that is voided is %s", got.Evidence)
	}
}
