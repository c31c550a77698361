package settings

import (
	"math/big"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"comanda/handlers/shop/order"
	"comanda/handlers/text/textfile"
	"comanda/schema/effect"
	"comanda/schema/translate"
	"comanda/store/shop"
)

func checkURL(flag, raw string) error { return effect.CheckURL(flag, raw) }

// hostname is the host of an address that checkURL has taken.
func hostname(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

var perSecond = map[string]float64{"s": 1, "m": 60, "h": 3600}

// parseRate reads "20/s", "5/m", "100/h" or "0" as a number a second.
func parseRate(text string) (float64, error) {
	if text == "0" {
		return 0, nil
	}
	n, unit, _ := strings.Cut(text, "/")
	count, err := strconv.Atoi(n)
	seconds, ok := perSecond[unit]
	if err != nil || !ok || count < 1 || count > 100_000 || n[0] == '+' {
		return 0, translate.Errorf("is not a rate: try 20/s, 30/m or 100/h, or 0 for none")
	}
	return float64(count) / seconds, nil
}

// ReadSecret reads a file that holds one secret and nothing else; no path is no secret.
func ReadSecret(flag, path string) (string, error) {
	if path == "" {
		return "", nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", translate.Errorf("%s can't be read: %w; it must name the file that the token is in", flag, textfile.Cause(err))
	}
	s := strings.TrimSpace(string(textfile.Decode(text)))
	switch {
	case s == "":
		return "", translate.Errorf("%s names an empty file: put the token into it", flag)
	case strings.ContainsFunc(s, func(r rune) bool { return r > unicode.MaxASCII || unicode.IsControl(r) || r == ' ' }):
		return "", translate.Errorf("%s holds more than one token of visible ASCII: put the token alone into it", flag)
	}
	return s, nil
}

var limitForm = regexp.MustCompile(`(?i)^\s*([^\sa-z/]+)\s*([a-z]{3})?\s*/\s*(hour|day|week)\s*$`)

// parseLimit reads "5000 MXN/day" or "20/day". The error continues a sentence about the text.
func parseLimit(text string) (l shop.Limit, err error) {
	m := limitForm.FindStringSubmatch(text)
	if m == nil {
		return l, translate.Errorf("must be like '5000 MXN/day' or 20/day, by the hour, day or week")
	}
	hours := map[string]time.Duration{"hour": 1, "day": 24, "week": 168}[strings.ToLower(m[3])]
	l = shop.Limit{Text: strings.TrimSpace(text), Currency: strings.ToUpper(m[2]), Within: hours * time.Hour}
	if digits, known := order.Digits(l.Currency); known && strings.Contains(m[1][:max(0, len(m[1])-digits-1)], ".") {
		err = translate.Errorf("has too many decimals: write thousands without a separator, as in 5000")
	} else if l.Currency != "" && !known {
		err = translate.Errorf("needs a currency that ISO 4217 knows, in upper case such as MXN, not %q", l.Currency)
	} else if l.Currency != "" {
		if _, err = order.ParseAmount(m[1], l.Currency); err != nil {
			err = translate.Errorf("must have a plain amount: write a point before the cents and nothing between the thousands, as in 5000.50")
		}
	} else if _, wrong := strconv.ParseUint(m[1], 10, 31); wrong != nil {
		err = translate.Errorf("must be a whole number of refunds, or name a currency: '5000 MXN/day'")
	}
	l.Most, _ = new(big.Rat).SetString(m[1])
	return l, err
}
