package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/handlers/text/strictjson"
)

// readFields reads the fields of an act's body, and whether the body or ?preview=1 asks for a preview. An unreadable field
// is an error, so that a mistyped request never acts.
func (s *Service) readFields(c echo.Context, known []string, into map[string]any) (preview bool, err error) {
	fields, err := s.readOptional(c, known)
	if err != nil {
		return false, err
	}
	for name, value := range fields {
		if err := json.Unmarshal([]byte(strictjson.Text(value)), into[name]); err != nil || holdsNull(value) {
			return false, problem.BadRequest(fmt.Sprintf("%q is not what it should be", name))
		}
	}
	asked, err := previewAsked(c)
	if asked && !slices.Contains(known, "preview") {
		return false, problem.BadRequest("a single one is not previewed: name it in a list")
	}
	inBody, _ := fields["preview"].(bool)
	return inBody || asked, err
}

// previewAsked reads ?preview=1. An unreadable value is an error, so that a mistyped preview never acts.
func previewAsked(c echo.Context) (bool, error) { return flagAsked(c, "preview") }

// flagAsked reads a parameter that is 1 or 0. A missing one is 0.
func flagAsked(c echo.Context, name string) (bool, error) {
	if !c.QueryParams().Has(name) {
		return false, nil
	}
	switch c.QueryParam(name) {
	case "0", "false":
		return false, nil
	case "1", "true":
		return true, nil
	}
	return false, problem.BadRequest(`"` + name + `" must be 1 or 0`)
}

// holdsNull reports a null, which encoding/json would read as false, 0 or "": "happened": null must not mean no.
func holdsNull(value any) bool {
	list, _ := value.([]any)
	return value == nil || slices.Contains(list, nil)
}

// readOptional reads a JSON object of known names; no body at all is an empty one.
func (s *Service) readOptional(c echo.Context, known []string) (map[string]any, error) {
	r := c.Request()
	if r.ContentLength == 0 {
		return map[string]any{}, nil
	}
	body, err := httpjson.Read(r)
	if err != nil {
		return nil, err
	}
	fields, err := readObject(body, known...)
	if err != nil {
		return nil, err
	}
	for name := range fields {
		if !slices.Contains(known, name) {
			return nil, problem.BadRequest(fmt.Sprintf("%q is not known here; known are %v", name, known))
		}
	}
	return fields, nil
}

// readObject is strictjson.Object with its errors as problems.
func readObject(body []byte, names ...string) (map[string]any, error) {
	fields, err := strictjson.Object(body, names...)
	switch {
	case errors.Is(err, strictjson.ErrDuplicateKey):
		return nil, &problem.Problem{Status: http.StatusBadRequest, Name: "duplicate-key",
			Detail: "a key stands twice, or in another case than " + strings.Join(names, ", ")}
	case err != nil:
		return nil, httpjson.BadJSON(body)
	}
	return fields, nil
}
