package standin

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Object is a JSON object.
type Object = map[string]any

// Decode reads a JSON object with its numbers digit for digit. It is nil for any other text.
func Decode(raw []byte) (o Object) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	if !json.Valid(raw) || d.Decode(&o) != nil {
		return nil
	}
	return o
}

func (c *Call) hasType(want string) bool {
	got, _, _ := mime.ParseMediaType(c.Header.Get("Content-Type"))
	return got == want
}

// object is the body if it is JSON and says so, or else nil.
func (c *Call) object() Object {
	if !c.hasType("application/json") {
		return nil
	}
	return Decode(c.Raw)
}

// form is the body if it is a form and says so, or else nil.
func (c *Call) form() Object {
	values, err := url.ParseQuery(string(c.Raw))
	if err != nil || !c.hasType("application/x-www-form-urlencoded") {
		return nil
	}
	o := Object{}
	for name := range values {
		o[name] = values.Get(name)
	}
	return o
}

func (c *Call) query(name string) string { return c.URL.Query().Get(name) }

func bearer(r *http.Request) string {
	if token, found := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); found {
		return token
	}
	return ""
}

// Accepted reports whether a lasting token or a client's secret is good. All are, unless they have the word "wrong" in them.
func Accepted(secret string) bool { return secret != "" && !strings.Contains(secret, "wrong") }

// at is the value at a path of members, or nil.
func at(v any, path ...string) any {
	for _, name := range path {
		o, _ := v.(Object)
		v = o[name]
	}
	return v
}

// text is the value at a path as text, whatever its type; "" for none.
func text(v any, path ...string) string {
	if v = at(v, path...); v == nil {
		return ""
	}
	return fmt.Sprint(v)
}

// typed is the value at a path if it is a T, or else the zero value.
func typed[T any](v any, path ...string) T {
	t, _ := at(v, path...).(T)
	return t
}

// whole is the value of a whole number; 0 for any other text.
func whole[T ~string](digits T) int64 {
	if n, err := strconv.ParseInt(string(digits), 10, 64); err == nil {
		return n
	}
	return 0
}

var (
	decimal      = regexp.MustCompile(`^[0-9]+(\.[0-9]+)?$`)
	currencyCode = regexp.MustCompile(`^[A-Z]{3}$`)
)

func positive[T ~string](amount T) bool {
	return decimal.MatchString(string(amount)) && strings.Trim(string(amount), "0.") != ""
}

// oneOf reports whether a word is in a list with spaces between its words.
func oneOf(word, words string) bool { return slices.Contains(strings.Fields(words), word) }

// unknownMember is the first member of an object that is not one of known, or "".
func unknownMember(o Object, known string) string {
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if stem, _, _ := strings.Cut(name, "["); !oneOf(stem, known) { // a form writes metadata[order]
			return name
		}
	}
	return ""
}

// merged is o with the members of more.
func merged(o, more Object) Object {
	all := Object{}
	maps.Copy(all, o)
	maps.Copy(all, more)
	return all
}

// each shows effects as a JSON list.
func each(effects []Effect, show func(Effect) Object) []any {
	all := []any{}
	for _, e := range effects {
		all = append(all, show(e))
	}
	return all
}

// page is the start of a list: as many as limit says, or usual, and at most 100.
func page(all []any, limit string, usual int64) (_ []any, more bool) {
	if n := whole(limit); n > 0 {
		usual = min(n, 100)
	}
	return all[:min(len(all), int(usual))], len(all) > int(usual)
}

// articleID is the lasting number of the article with an SKU.
func articleID(sku string) int64 { return int64(crc32.ChecksumIEEE([]byte(sku))) + 1 }

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// statusCode is an HTTP status as an error's code, such as NOT_FOUND.
func statusCode(why Cause) string {
	return strings.ToUpper(strings.ReplaceAll(http.StatusText(int(why)), " ", "_"))
}

func sign(key []byte, content string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(content))
	return mac.Sum(nil)
}
