package signature

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
)

// verifyZettle checks "timestamp.payload", two fields of the body, as iZettle/api-documentation
// pusher-api/user-guides/create-subscriptions.md has it: payload is the text that JSON decoding gives. eventName and
// messageId are not signed. The time is the event's and stays the same for the three days in which Zettle tries again,
// so it says nothing about the age of the signature.
func verifyZettle(secrets [][]byte, r Request) error {
	const header = "X-iZettle-Signature"
	text, there := single(r.Header, header)
	body := valueOf(r.Body)
	stamp, payload := body.at("timestamp").text(), body.at("payload").text()
	fits := matches(sha256.New, secrets, fromHex(text), []byte(stamp), dot, []byte(payload))
	switch {
	case !there:
		return missing(header)
	case stamp == "" || payload == "" || strings.Contains(stamp, "{"): // where one ends and the other begins must be certain
		return errors.New("the body has no timestamp and payload as Zettle sends them")
	case !fits:
		return errWrong
	}
	return nil
}

// mostItems is how many notifications Adyen may send at once. It sends one, and once sent up to six.
const mostItems = 100

// adyenFields are the signed fields of Adyen's notification, joined by ":" in this order.
var adyenFields = [][]string{
	{"pspReference"}, {"originalReference"}, {"merchantAccountCode"}, {"merchantReference"},
	{"amount", "value"}, {"amount", "currency"}, {"eventCode"}, {"success"},
}

// verifyAdyen checks each notification of a batch, as Adyen/adyen-node-api-library src/utils/hmacValidator.ts does. One
// wrong item makes the whole delivery wrong. Of additionalData nothing is signed.
func verifyAdyen(secrets [][]byte, r Request) error {
	items, wrong := 0, 0
	for _, item := range valueOf(r.Body).at("notificationItems").parts {
		items++
		if items > mostItems {
			break
		}
		item = item.at("NotificationRequestItem")
		content, certain := adyenContent(item)
		if !matches(sha256.New, secrets, fromBase64(item.at("additionalData", "hmacSignature").text()), content) || !certain {
			wrong++
		}
	}
	switch {
	case items == 0 || items > mostItems:
		return fmt.Errorf("the body must have 1 to %d notificationItems", mostItems)
	case wrong > 0:
		return fmt.Errorf("%w: %d of %d notifications", errWrong, wrong, items)
	}
	return nil
}

// adyenContent is certain when the fields can be told apart: only the merchant's own reference may hold a ":", or a
// signature would also hold for a part of that reference.
func adyenContent(item value) (content []byte, certain bool) {
	var fields []string
	certain = true
	for _, names := range adyenFields {
		field := item.at(names...).text()
		certain = certain && (names[0] == "merchantReference" || !strings.Contains(field, ":"))
		fields = append(fields, field)
	}
	return []byte(strings.Join(fields, ":")), certain
}
