// Package tomldoc is comanda.toml as a document: its values, the flag that a key stands for, and where each key is written.
//
// It knows no setting. Package config gives the values their meaning, package setup edits them in place for the console,
// and package whole rewrites them for a backup.
package tomldoc

import (
	"bytes"
	"errors"
	"maps"

	"github.com/pelletier/go-toml/v2"
)

// Document is the top level of a decoded file. A table in it is a map[string]any, and [[tables]] are an []any of those.
type Document map[string]any

// ManagedLine begins a file that the console may write.
const ManagedLine = "managed = true\n"

const byteOrderMark = "\ufeff"

// Tidy takes off a text what editors differ in: the byte order mark, and other line ends than \n.
func Tidy(text []byte) []byte {
	text = bytes.TrimPrefix(text, []byte(byteOrderMark))
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
}

// Decode reads a text as a start does, whatever its line ends.
func Decode(text []byte) (Document, error) { return unmarshal(Tidy(text)) }

// DecodeForEdit leaves the line ends as they are, so it takes only a text whose keys Spans can find.
func DecodeForEdit(text []byte) (Document, error) {
	return unmarshal(bytes.TrimPrefix(text, []byte(byteOrderMark)))
}

func unmarshal(text []byte) (Document, error) {
	d := Document{}
	err := toml.Unmarshal(text, &d)
	return d, err
}

// LineOf is the line, from 1 on, at which a decoding has failed; 0 if the error names none.
func LineOf(err error) int {
	fault, ok := errors.AsType[*toml.DecodeError](err)
	if !ok {
		return 0
	}
	line, _ := fault.Position()
	return line
}

// EncodeManaged writes the document anew, without comments, as a file that the console may write.
func (d Document) EncodeManaged() ([]byte, error) {
	rest := maps.Clone(d)
	delete(rest, "managed")
	text, err := toml.Marshal(rest)
	return append([]byte(ManagedLine), text...), err
}
