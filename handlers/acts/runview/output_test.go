package runview

import (
	"strings"
	"testing"
)

func TestShortOutput(t *testing.T) {
	for output, want := range map[string]string{
		``:                                  ``,
		`null`:                              ``,
		`"paid"`:                            `paid`,
		`[1,2]`:                             `[1,2]`,
		`{"a":12345678901234567890,"b":{}}`: `a: 12345678901234567890, b: {}`,
		`{"a":"ñ","b":null,"c":"cut of`:     `a: ñ, …`,
		`"` + strings.Repeat("ñ", 200):      `"` + strings.Repeat("ñ", 118) + "…",
	} {
		if got := ShortOutput(output); got != want {
			t.Errorf("%s gives %s, want %s", output, got, want)
		}
	}
}
