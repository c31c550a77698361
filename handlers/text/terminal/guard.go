package terminal

import (
	"bytes"
	"fmt"
	"io"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Guard returns a writer that passes everything on to w, with \uXXXX for each character that turns the direction of
// writing. A pipe may end at a terminal too, so it does not ask what w is. In JSON the escape means the same character.
func Guard(w io.Writer) io.Writer { return &guard{w: Unguarded(w)} }

// Unguarded is the writer behind a Guard, for data in a format that has no escapes.
func Unguarded(w io.Writer) io.Writer {
	if g, ok := w.(*guard); ok {
		return g.w
	}
	return w
}

type guard struct {
	w  io.Writer
	mu sync.Mutex
	// begun is the start of a character that the last write has cut in two.
	begun []byte
}

func turns(r rune) bool { return r > unicode.MaxASCII && unicode.Is(unicode.Bidi_Control, r) }

func (g *guard) Write(b []byte) (int, error) {
	g.mu.Lock()
	last, _ := utf8.DecodeLastRune(b)
	hasWholeRunes := len(g.begun) == 0 && last != utf8.RuneError
	if hasWholeRunes && (isPlainASCII(b) || !bytes.ContainsFunc(b, turns)) {
		g.mu.Unlock()
		return g.w.Write(b) // a long list is not copied
	}
	var out bytes.Buffer
	text := append(g.begun, b...)
	for len(text) > 0 && utf8.FullRune(text) {
		r, size := utf8.DecodeRune(text)
		if turns(r) {
			fmt.Fprintf(&out, `\u%04x`, r)
		} else {
			out.Write(text[:size])
		}
		text = text[size:]
	}
	g.begun = bytes.Clone(text)
	g.mu.Unlock()
	if _, err := g.w.Write(out.Bytes()); err != nil {
		return 0, err
	}
	return len(b), nil
}
