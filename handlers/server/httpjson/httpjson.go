// Package httpjson reads bounded JSON request bodies and writes JSON responses, for the webhooks and the API alike.
package httpjson

import (
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/problem"
	"comanda/handlers/text/strictjson"
	"comanda/schema/charset"
)

// MaxBody is the size of the largest body.
const MaxBody = 1 << 20

// Write answers with v.
func Write(c echo.Context, status int, v any) error {
	b, err := strictjson.Encode(v)
	if err != nil {
		return err
	}
	return c.Blob(status, "application/json", append(b, '\n'))
}

// ErrCutShort says that the body did not arrive whole. Its sender knows, and will send it again.
var ErrCutShort = errors.New("the body was cut short")

// Read returns a request's body in UTF-8. It must be unencoded application/json of at most MaxBody. With an error Read
// returns the bytes read so far.
func Read(r *http.Request) ([]byte, error) {
	body, tooLarge, err := ReadBody(r)
	if err == nil {
		err = Check(r.Header, tooLarge)
	}
	if err != nil {
		return body, err
	}
	text, err := charset.Decode(body, charset.Declared(r.Header.Get(echo.HeaderContentType)))
	if err != nil {
		return body, &problem.Problem{Status: http.StatusBadRequest, Name: "bad-json",
			Detail: "the body must be valid UTF-8, or valid in the charset that its Content-Type declares"}
	}
	return text, nil
}

// BadJSON is the refusal of a body that is not one JSON object. It names the position of a syntax error.
func BadJSON(body []byte) error {
	detail := "the body must be one JSON object in valid UTF-8"
	if err := strictjson.CheckSyntax(string(body)); err != nil {
		detail += "; it " + err.Error()
	}
	return &problem.Problem{Status: http.StatusBadRequest, Name: "bad-json", Detail: detail}
}

// ReadBody reads up to MaxBody of a request's body, and says whether that is not all of it.
func ReadBody(r *http.Request) (body []byte, tooLarge bool, err error) {
	body, err = io.ReadAll(io.LimitReader(r.Body, MaxBody+1))
	tooLarge = len(body) > MaxBody
	var refused *problem.Problem
	switch {
	case errors.As(err, &refused): // by the server's bound on all bodies
		return body, tooLarge, refused
	case err != nil:
		cutShort := &problem.Problem{Status: http.StatusBadRequest, Name: "bad-json", Detail: "the body did not arrive whole"}
		return body, tooLarge, problem.WithCause(cutShort, fmt.Errorf("%w: %w", ErrCutShort, err))
	}
	return body, tooLarge, nil
}

// Check refuses a body that is not application/json as it is, or too large.
func Check(h http.Header, tooLarge bool) error {
	switch {
	case !isJSON(h):
		return &problem.Problem{Status: http.StatusUnsupportedMediaType, Name: "not-json",
			Detail: "the Content-Type must be application/json"}
	case isEncoded(h):
		return &problem.Problem{Status: http.StatusUnsupportedMediaType, Name: "not-json",
			Detail: "the body must be sent as it is, without a Content-Encoding"}
	case tooLarge:
		return &problem.Problem{Status: http.StatusRequestEntityTooLarge, Name: "too-large",
			Detail: fmt.Sprintf("the body must be at most %d bytes", MaxBody)}
	}
	return nil
}

// isJSON wants application/json itself, with any parameters, well formed or not.
func isJSON(h http.Header) bool {
	kind, _, err := mime.ParseMediaType(h.Get(echo.HeaderContentType))
	return kind == "application/json" && (err == nil || errors.Is(err, mime.ErrInvalidMediaParameter))
}

func isEncoded(h http.Header) bool {
	for _, v := range h.Values(echo.HeaderContentEncoding) {
		for coding := range strings.SplitSeq(v, ",") {
			if coding = strings.TrimSpace(coding); coding != "" && !strings.EqualFold(coding, "identity") {
				return true
			}
		}
	}
	return false
}
