package source

import (
	"bytes"
	"fmt"
	"net/http"
	"net/textproto"
	"regexp"
	"slices"
	"strings"
)

// Kept are the headers of a delivery that the mapping reads, by their names in lower case.
func (c Config) Kept(h http.Header) map[string]string {
	kept := map[string]string{}
	for _, name := range c.Headers {
		if values := h.Values(name); len(values) > 0 {
			kept[strings.ToLower(name)] = strings.ToValidUTF8(values[0], "\uFFFD")
		}
	}
	return kept
}

// headerLine is the beginning of a saved delivery that has headers; no JSON and no form begins so.
var headerLine = regexp.MustCompile("^[A-Za-z][A-Za-z0-9-]*:[ \t]")

// ReadSaved reads what WriteSaved has written, or a plain body: headers, an empty line, the body to its last byte.
func ReadSaved(text []byte) (http.Header, []byte, error) {
	h := http.Header{}
	for _, emptyLine := range []string{"\n", "\r\n"} {
		if rest, none := bytes.CutPrefix(text, []byte(emptyLine)); none {
			return h, rest, nil
		}
	}
	if !headerLine.Match(text) {
		return h, text, nil
	}
	for number := 1; ; number++ {
		line, rest, ended := bytes.Cut(text, []byte("\n"))
		text = rest
		if len(bytes.TrimSuffix(line, []byte("\r"))) == 0 && ended {
			return h, text, nil
		}
		name, value, ok := strings.Cut(string(line), ":")
		if !ok || !ended {
			return nil, nil, fmt.Errorf("line %d of the saved message is no header: write headers, an empty line and the body, or the body alone", number)
		}
		h.Add(strings.TrimSpace(name), strings.TrimSpace(value))
	}
}

// WriteSaved is a delivery as a file for `comanda source test`. A header's value has one line.
func WriteSaved(headers map[string]string, body []byte) []byte {
	var b bytes.Buffer
	names := make([]string, 0, len(headers))
	for name := range headers {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		value := strings.NewReplacer("\r", " ", "\n", " ").Replace(headers[name])
		fmt.Fprintf(&b, "%s: %s\n", textproto.CanonicalMIMEHeaderKey(name), value)
	}
	b.WriteString("\n")
	b.Write(body)
	return b.Bytes()
}
