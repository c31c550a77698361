package effects

import (
	"bytes"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/html"

	"comanda/store/outbox"
)

// A refusal's reason may stand anywhere in its body and in any form, so a ticket keeps the body's beginning as one line of
// text. Escapes are undone first: a secret or a private word is found only where it is written plainly.

const (
	shownRunes  = 500      // of a beginning
	lookedAtMax = 16 << 10 // bytes of text that are prepared for it. White space and secrets make it shorter
)

// beginning is the start of the body, fit to be kept and shown; "" if it holds no words.
func (a *answer) beginning() string {
	text := a.received()
	switch {
	case a.isPage():
		text = textOfPage(text)
	case strings.HasPrefix(text, "<"):
		text = xmlPreamble.ReplaceAllString(text, "")
	}
	goesOn := !a.isWhole()
	if len(text) > lookedAtMax {
		text = text[:lookedAtMax]
		goesOn = true
	}
	if goesOn {
		text = halfEscape.ReplaceAllString(strings.TrimRight(text, "\uFFFD"), "")
	}
	text = a.conceal(text)
	if goesOn {
		text = a.withoutHalfSecret(text)
	}
	text = strings.Join(strings.Fields(clean(text, lookedAtMax)), " ")
	if text == "" || text == "{}" {
		return ""
	}
	if goesOn {
		text += "…"
	}
	return clean(text, shownRunes)
}

var (
	xmlPreamble = regexp.MustCompile(`^<\?xml[^>]*>|\sxmlns(:\w+)?="[^"]*"`)
	halfEscape  = regexp.MustCompile(`(\\+(u[0-9A-Fa-f]{0,3})?|(%[89A-Fa-f][0-9A-Fa-f])*(%[0-9A-Fa-f]?)?|&#?\w{0,8})$`)
	// JSON within a JSON string has more than one backslash.
	jsonEscapes    = regexp.MustCompile(`(\\+u[0-9A-Fa-f]{4})+|\\+["/nrt]`)
	backslashes    = regexp.MustCompile(`\\+`)
	percentEscapes = regexp.MustCompile(`(%[0-9A-Fa-f]{2})+`)
)

// received is all that came of the body, in UTF-8. It is "" if that is no valid text, in which a secret or a private word
// would not be found.
func (a *answer) received() string {
	text, err := a.decode(a.raw)
	if err != nil && !a.isWhole() {
		text, _ = a.decode(withoutHalfRune(a.raw))
	}
	return strings.TrimSpace(string(text))
}

// withoutHalfRune drops the bytes of a last character that is cut in two.
func withoutHalfRune(text []byte) []byte {
	for start := len(text) - 1; start >= max(0, len(text)-utf8.UTFMax); start-- {
		if utf8.RuneStart(text[start]) && !utf8.FullRune(text[start:]) {
			return text[:start]
		}
	}
	return text
}

// textOfPage is the words that a browser would show, with the title. Their entities stay as they are written.
func textOfPage(page string) string {
	var words []string
	var unseen bool
	tokens := html.NewTokenizer(strings.NewReader(page))
	for kind := tokens.Next(); kind != html.ErrorToken; kind = tokens.Next() {
		if kind == html.TextToken && !unseen {
			words = append(words, strings.Fields(string(tokens.Raw()))...)
		}
		name, _ := tokens.TagName()
		unseen = kind == html.StartTagToken && (string(name) == "script" || string(name) == "style")
	}
	return strings.Join(words, " ")
}

// unescaped undoes the escapes of HTML, JSON and addresses.
func unescaped(text string) string {
	text = html.UnescapeString(text)
	if strings.Contains(text, `"`) { // elsewhere a backslash is more likely a part of a file's name
		text = jsonEscapes.ReplaceAllStringFunc(text, func(escapes string) string {
			return unquoted([]byte(`"` + backslashes.ReplaceAllLiteralString(escapes, `\`) + `"`))
		})
	}
	return percentEscapes.ReplaceAllStringFunc(text, func(escapes string) string {
		plain, _ := url.PathUnescape(escapes) // the pattern matches none that it refuses
		if !utf8.ValidString(plain) {
			return escapes
		}
		return plain
	})
}

// conceal undoes a text's escapes, and removes our secrets and the secret paths of the target's addresses. It comes before the
// text is shortened, since half a secret is no longer recognised.
func (a *answer) conceal(text string) string {
	hide := a.hide
	if a.from != nil {
		hide = func(text string) string { return a.from.redact(a.hide(text)) }
	}
	return hide(unescaped(hide(text))) // a secret may itself hold something that looks like an escape
}

// shortestHalf is how many bytes of a secret must end a text to be taken for it. Fewer tell nothing, and end many words.
const shortestHalf = 3

// withoutHalfSecret drops the start of a secret from the end of a text that has broken off.
func (a *answer) withoutHalfSecret(text string) string {
	secrets := a.secrets
	if a.from != nil {
		secrets = slices.Concat(secrets, longSegments(a.from.conf.URL), longSegments(a.from.conf.LookupURL))
	}
	half := 0
	for _, secret := range secrets {
		for n := len(secret); n > half && n >= shortestHalf; n-- {
			if strings.HasSuffix(text, secret[:n]) {
				half = n
			}
		}
	}
	return text[:len(text)-half]
}

// longSegments are the parts of an address's path that may be its key.
func longSegments(address string) []string {
	u, err := url.Parse(address)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(strings.Split(u.Path, "/"), func(segment string) bool { return len(segment) < shortestKey })
}

// withBeginning ends the sentence of a reply that is no success with the beginning of its answer, unless that adds nothing.
func (a *answer) withBeginning(r outbox.Reply) outbox.Reply {
	if r.Evidence == outbox.Happened || r.Evidence == outbox.Accepted || a.isRedirect() {
		return r
	}
	if a.isObject() && !a.saysMoreThan(r.Detail) {
		return r
	}
	beginning := a.beginning()
	if strings.Contains(r.Detail, beginning) {
		return r
	}
	return r.Saying(after(r.Reason(), remarkBeginning(beginning)))
}

// saysMoreThan reports whether a JSON answer has a text or a number that a sentence about it lacks.
func (a *answer) saysMoreThan(sentence string) (more bool) {
	walk(decoded(a.body), func(value any) {
		var text string
		switch value := value.(type) {
		case string:
			text = strings.TrimSpace(value)
		case json.Number:
			text = value.String()
		}
		more = more || !strings.Contains(sentence, text)
	})
	return more
}

// decoded is a JSON value with its numbers as they are written; nil for anything else.
func decoded(text []byte) (value any) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&value); err != nil {
		return nil
	}
	return value
}

// walk visits a decoded value and all within it.
func walk(value any, visit func(value any)) {
	visit(value)
	switch value := value.(type) {
	case map[string]any:
		for _, inner := range value {
			walk(inner, visit)
		}
	case []any:
		for _, item := range value {
			walk(item, visit)
		}
	}
}
