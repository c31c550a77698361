// Package textfile undoes what Notepad and PowerShell do to a file that a person writes for comanda: a byte order mark,
// UTF-16, and an added .txt. Line ends are left to each format's parser, since a signature may cover them.
package textfile

import (
	"errors"
	"io/fs"
	"os"

	"comanda/schema/charset"
	"comanda/schema/translate"
)

// BOM is the byte order mark in UTF-8.
const BOM = "\ufeff"

// Decode returns a file's text in UTF-8, without its byte order mark. Content that is no text, such as a binary secret,
// stays the bytes that it is.
func Decode(content []byte) []byte {
	text, err := charset.Decode(content, "")
	if err != nil {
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
