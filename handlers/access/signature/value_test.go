package signature

import (
	"bytes"
	"encoding/json"
	"io"
	"testing"

	"pgregory.net/rapid"
)

// decoded is what a mapping reads at a place in a body: "" for anything but a text or a number.
func decoded(body []byte, names ...string) string {
	var v any
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		return ""
	}
	if _, err := d.Token(); err != io.EOF {
		return ""
	}
	for _, name := range names {
		o, _ := v.(map[string]any)
		v = o[name]
	}
	switch v := v.(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	}
	return ""
}

// The verified fields are those that a mapping reads, however a body is written.
func TestValue(t *testing.T) {
	var written func(deep int) *rapid.Generator[string]
	written = func(deep int) *rapid.Generator[string] {
		return rapid.Custom(func(t *rapid.T) string {
			text, gap := "", rapid.SampledFrom([]string{"", " ", "\r\n\t"}).Draw(t, "gap")
			if deep == 0 || rapid.Bool().Draw(t, "flat") {
				return gap + rapid.SampledFrom([]string{`"x"`, `"a\"b{"`, `"\\"`, `"\u00e9]"`, `-0.50`, `1e400`, `10`, `true`, `null`, `{}`, `[ ]`, `[{"a":1}, "}"]`}).Draw(t, "value") + gap
			}
			for i := range rapid.IntRange(1, 4).Draw(t, "parts") {
				if i > 0 {
					text += ","
				}
				text += gap + rapid.SampledFrom([]string{`"a"`, `"b"`, `"A"`, `"\u0061"`, `"a\n"`, `""`}).Draw(t, "name") + gap + ":" + written(deep-1).Draw(t, "part")
			}
			return gap + "{" + text + "}" + gap
		})
	}
	rapid.Check(t, func(t *rapid.T) {
		body := written(3).Draw(t, "body")
		if rapid.IntRange(0, 9).Draw(t, "broken") == 0 {
			body += rapid.SampledFrom([]string{"}", "{}", ",", "1", `"`}).Draw(t, "more")
		}
		for _, names := range [][]string{{"a"}, {"b"}, {"a", "b"}, {"a", "a", "b"}} {
			if got, want := valueOf([]byte(body)).at(names...).text(), decoded([]byte(body), names...); got != want {
				t.Fatalf("%q at %q: %q, a mapping reads %q", body, names, got, want)
			}
		}
	})
}

// FuzzValue is TestValue for any bytes.
func FuzzValue(f *testing.F) {
	for _, body := range []string{`{"a":{"b":1}}`, ` {"a" : [1,{"b":"}"}] , "b":-1 } `, `{"a":"\u0061","a":null}`, `{"a":1}{}`, `"a"`, `1`, ``, "{\"a\":\"\xff\"}", adyenItem, zettle} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, names := range [][]string{{"a"}, {"b"}, {"a", "b"}, {"payload"}} {
			if got, want := valueOf(body).at(names...).text(), decoded(body, names...); got != want {
				t.Errorf("%q at %q: %q, a mapping reads %q", body, names, got, want)
			}
		}
	})
}

// Reading a body costs no memory beside it, whatever stands in it.
func TestValueTakesNoMemory(t *testing.T) {
	for name, body := range largest() {
		if n := testing.AllocsPerRun(1, func() { valueOf(body).at("notificationItems", "x") }); n > 100 {
			t.Errorf("%s: %v allocations", name, n)
		}
	}
}
