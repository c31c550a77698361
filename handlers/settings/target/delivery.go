package target

import (
	"regexp"
	"strings"

	"comanda/schema/translate"
	"comanda/store/outbox"
)

// exactlyOnce is how a table spells outbox.ExactlyOnce, which is the empty string.
const exactlyOnce = "exactly-once"

// Mode is the delivery mode that the table asks for. Check reports an unknown one, which counts as the default here.
// A GET can always be repeated.
func (c Config) Mode() outbox.DeliveryMode {
	if c.Delivery == string(outbox.AtLeastOnce) || c.IsRead() {
		return outbox.AtLeastOnce
	}
	return outbox.ExactlyOnce
}

func (c Config) checkDelivery() error {
	switch c.Delivery {
	case "", exactlyOnce, string(outbox.AtLeastOnce):
		return nil
	}
	if lettersOf(c.Delivery) == "atmostonce" {
		return translate.Errorf(`for at-most-once, leave delivery out and set key-ttl = "0s"`)
	}
	meant := meantDelivery(c.Delivery)
	if meant != "" {
		return translate.Errorf("there is no delivery %.50q: did you mean %q?", c.Delivery, meant)
	}
	return translate.Errorf(`delivery must be "at-least-once" or "exactly-once", not %.50q`, c.Delivery)
}

// meantDelivery returns the mode that text spells in another case or with other separators, or "". It does not go by edit
// distance, since "at-most-once" is close to "at-least-once" and means the opposite.
func meantDelivery(text string) string {
	switch lettersOf(text) {
	case "atleastonce":
		return string(outbox.AtLeastOnce)
	case "exactlyonce":
		return exactlyOnce
	}
	return ""
}

func lettersOf(text string) string { return notLetters.ReplaceAllString(strings.ToLower(text), "") }

var notLetters = regexp.MustCompile(`[^a-z]`)
