package standin

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// adyen follows docs.adyen.com: online-payments/refund, and api-idempotency and webhooks in development-resources. A refund
// is always "received". No request tells its end: only the webhook does.
type adyen struct{}

func (adyen) Rules() Rules {
	return Rules{Name: "adyen", KeyTTL: 7 * 24 * time.Hour, IgnoresBody: true, StartsPending: true, RefusesLater: true}
}

func (adyen) Credential(r *http.Request) string { return r.Header.Get("X-API-Key") }

func (a adyen) Routes() map[string]Route {
	routes := map[string]Route{}
	for _, base := range []string{"/checkout/{version}", "/{version}"} { // live, test
		routes["POST "+base+"/payments/{payment}/refunds"] = a.refund
		routes["POST "+base+"/payments/{payment}/reversals"] = a.refund
		routes["POST "+base+"/paymentMethods"] = a.paymentMethods
	}
	return routes
}

func (adyen) error(status int, kind, code, message string) Answer {
	return Answer{Status: status, Body: Object{"status": status, "errorCode": code, "message": message, "errorType": kind}}
}

func (a adyen) Refusal(why Cause) Answer {
	switch why {
	case Unauthorized:
		return a.error(401, "security", "000", "HTTP Status Response - Unauthorized")
	case http.StatusForbidden:
		return a.error(403, "security", "901", "Invalid Merchant Account")
	case Declined:
		return a.error(422, "validation", "167", "Original pspReference required for this operation")
	case InFlight:
		refusal := a.error(409, "validation", "704", "request already processed or in progress")
		refusal.Header = map[string]string{"Transient-Error": "true"}
		return refusal
	case Broken:
		return a.error(500, "internal", "903", "Internal error")
	}
	return a.error(int(why), "validation", "000", http.StatusText(int(why)))
}

func (a adyen) paymentMethods(c *Call) Answer {
	if !Accepted(text(c.object(), "merchantAccount")) {
		return a.Refusal(http.StatusForbidden)
	}
	return ok(Object{"paymentMethods": []any{Object{"type": "scheme", "name": "Cards"}}})
}

func (a adyen) refund(c *Call) Answer {
	in, key := c.object(), c.Header.Get("Idempotency-Key")
	unknown := unknownMember(in, "amount applicationInfo capturePspReference enhancedSchemeData lineItems merchantAccount merchantRefundReason reference splits store")
	reversal := strings.HasSuffix(c.URL.Path, "/reversals")
	if reversal {
		unknown = unknownMember(in, "applicationInfo enhancedSchemeData merchantAccount reference")
	}
	switch {
	case in == nil || unknown != "":
		return a.error(400, "validation", "702", "The body is no JSON, or has an unknown field: "+unknown)
	case !Accepted(text(in, "merchantAccount")):
		return a.Refusal(http.StatusForbidden)
	case len(key) > 64 || len(text(in, "reference")) > 80:
		return a.error(422, "validation", "702", "An idempotency key has at most 64 characters, a reference 80")
	case reversal: // no payment has a balance here, so its webhook can name no sum
		in["amount"], in["reversal"] = Object{"currency": c.Currency}, true
	case whole(typed[json.Number](in, "amount", "value")) < 1 || !currencyCode.MatchString(text(in, "amount", "currency")):
		return a.error(422, "validation", "137", "Invalid amount specified")
	}
	made := c.Make(key, Effect{Kind: "refund", Subject: c.PathValue("payment"), Fields: in})
	if made.Refused != 0 {
		return a.Refusal(made.Refused)
	}
	answer := created(merged(made.Fields, Object{"paymentPspReference": made.Subject, "pspReference": a.reference(made.Effect), "status": "received"}))
	answer.Header = map[string]string{"Idempotency-Key": key}
	return answer
}

func (adyen) ByHand(r HandRefund) Effect {
	return r.with(Object{"merchantAccount": "Lab", "amount": Object{"value": r.minor(), "currency": r.Currency}})
}

func (adyen) reference(e Effect) string { return fmt.Sprintf("LAB%013d", e.ID) }

func (a adyen) Webhook(e Effect, before State, to Endpoint, now time.Time) (http.Header, []byte, error) {
	key, err := hex.DecodeString(to.Secret)
	if err != nil {
		return nil, nil, errors.New("an HMAC key of Adyen is written in hexadecimal digits")
	}
	item := Object{"pspReference": a.reference(e), "originalReference": e.Subject, "merchantAccountCode": e.Fields["merchantAccount"],
		"merchantReference": text(e.Fields, "reference"), "amount": e.Fields["amount"], "eventCode": "REFUND", "success": "true", "reason": "", "eventDate": stamp(now)}
	switch {
	case e.State == Pending:
		return nil, nil, nil
	case e.State == Failed && before == Done: // success stays "true": it is that of the event
		item["eventCode"], item["reason"] = "REFUND_FAILED", "The card scheme rejected the refund"
	case e.State == Failed:
		item["success"], item["reason"] = "false", "Insufficient balance on payment"
	}
	if e.Fields["reversal"] != nil && item["eventCode"] == "REFUND" {
		item["eventCode"] = "CANCEL_OR_REFUND"
	}
	var signed []string
	for _, path := range strings.Fields("pspReference originalReference merchantAccountCode merchantReference amount.value amount.currency eventCode success") {
		signed = append(signed, text(item, strings.Split(path, ".")...))
	}
	item["additionalData"] = Object{"hmacSignature": base64.StdEncoding.EncodeToString(sign(key, strings.Join(signed, ":")))}
	body, err := json.Marshal(Object{"live": "true", "notificationItems": []any{Object{"NotificationRequestItem": item}}})
	return http.Header{}, body, err
}
