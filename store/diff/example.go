package diff

import (
	"regexp"

	"github.com/itchyny/gojq"

	"comanda/store/trend"
)

// A report ends up in the log of a CI, so every text of a run passes through this file.

var credentialName = regexp.MustCompile(`(?i)passw|secret|token|authoriz|credential|(api|private|access).?key|cv[cv]`)

// example is the value at a path as JSON, or "" if it is absent. What was built from personal data is hidden whole, since a mask
// misses a part of a name.
func (c comparison) example(path string, value any) string {
	if _, isAbsent := value.(absent); isAbsent {
		return ""
	}
	if c.isPrivate {
		return `"(personal data)"`
	}
	text, _ := gojq.Marshal(withoutCredentials(path, value)) // it has no error for a value of jq
	return c.masked(string(text))
}

func withoutCredentials(name string, value any) any {
	if credentialName.MatchString(name) {
		return "•••"
	}
	switch value := value.(type) {
	case map[string]any:
		public := make(map[string]any, len(value))
		for name, member := range value {
			public[name] = withoutCredentials(name, member)
		}
		return public
	case []any:
		public := make([]any, len(value))
		for i, element := range value {
			public[i] = withoutCredentials("", element)
		}
		return public
	}
	return value
}

func (c comparison) masked(text string) string {
	return trend.Shortened(trend.Mask(c.record.Mask(text)))
}
