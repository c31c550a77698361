package effect

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"comanda/schema/translate"
)

// CheckURL accepts plain http and https addresses only. Its errors omit the address, which may hold a secret.
func CheckURL(flag, raw string) error {
	u, err := url.Parse(raw)
	switch {
	case err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "":
		return translate.Errorf("%s must be a complete address such as https://gateway.example/refunds", flag)
	case !isPort(u):
		return translate.Errorf("%s must have a port between 1 and 65535, or none", flag)
	case u.User != nil:
		return translate.Errorf("%s must not hold a name or password: put a token into a file and name that", flag)
	case u.Fragment != "":
		return translate.Errorf("%s must not have a part after #, which is never sent", flag)
	}
	return nil
}

func isPort(u *url.URL) bool {
	if !strings.HasSuffix(u.Host, ":"+u.Port()) {
		return true
	}
	n, err := strconv.Atoi(u.Port())
	return err == nil && n > 0 && n <= 65535
}

// ownHeaders are those that a request needs for itself.
var ownHeaders = strings.Fields("accept authorization connection content-length content-type host te trailer transfer-encoding upgrade user-agent")

// IsFreeHeader reports whether name is that of a header which has no other job.
func IsFreeHeader(name string) bool {
	return httpguts.ValidHeaderFieldName(name) && !slices.Contains(ownHeaders, strings.ToLower(name))
}

// KeyFormat is outbox.EffectPolicy.KeyFormat. It is stored, and another text counts as a service that knows none of the old keys.
func KeyFormat(header string, isUUID, isQuoted bool) string {
	return fmt.Sprintf("header=%s uuid=%t quoted=%t", strings.ToLower(header), isUUID, isQuoted)
}

// IsVerdict reports whether a status is a 4xx that can be a service's verdict on a request. The other 4xx say that the
// service has not looked at it.
func IsVerdict(status int) bool {
	unread := []int{http.StatusUnauthorized, http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests}
	return status >= 400 && status < 500 && !slices.Contains(unread, status)
}
