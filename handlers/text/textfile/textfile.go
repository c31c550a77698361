// Package textfile undoes what Notepad and PowerShell do to a file that a person writes for comanda: a byte order mark,
// UTF-16, and an added .txt. Line ends are left to each format's parser, since a signature may cover them.
package textfile

import (
	"bytes"
	"errors"
	"io/fs"
	"os"

	"golang.org/x/text/encoding/unicode"

	"comanda/schema/translate"
)

// BOM is the byte order mark in UTF-8.
const BOM = "\ufeff"

// Decode is ToUTF8 without the byte order mark.
func Decode(content []byte) []byte { return bytes.TrimPrefix(ToUTF8(content), []byte(BOM)) }

// ToUTF8 converts valid UTF-16 that begins with a byte order mark, and keeps the mark. Other content is returned as it
// is: a guess at a code page could change a secret.
func ToUTF8(content []byte) []byte {
	var order unicode.Endianness
	switch {
	case !bytes.Contains(content, []byte{0}): // ASCII in UTF-16 has zeros, and a binary secret may begin like a mark
		return content
	case bytes.HasPrefix(content, []byte("\xff\xfe")):
		order = unicode.LittleEndian
	case bytes.HasPrefix(content, []byte("\xfe\xff")):
		order = unicode.BigEndian
	default:
		return content
	}
	text, err := unicode.UTF16(order, unicode.IgnoreBOM).NewDecoder().Bytes(content)
	if err != nil {
		return content
	}
	if bytes.Contains(text, []byte("\ufffd")) { // the decoder's replacement for invalid input
		return content
	}
	return text
}

// HasTxtCopy reports whether a file exists whose name is path with .txt added, as Notepad saves it.
func HasTxtCopy(path string) bool {
	_, err := os.Stat(path + ".txt")
	return err == nil
}

// Cause says why a file can't be read. It leaves the file's name out, which may be a secret that was given in its place.
func Cause(err error) error {
	failed, ok := errors.AsType[*fs.PathError](err)
	if !ok {
		return err
	}
	if errors.Is(err, fs.ErrNotExist) && HasTxtCopy(failed.Path) {
		return translate.Errorf("%w, but there is one with .txt added to its name, as Notepad saves it: rename that one", failed.Err)
	}
	return failed.Err
}
