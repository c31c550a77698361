package spreadsheet

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"comanda/schema/charset"
)

// A CSV file without a byte order mark does not name its encoding. If it is not UTF-8, a person must choose one.

// Encodings are those in which Excel saves a CSV file on Windows, on a Mac and for MS-DOS.
var Encodings = []string{"windows-1252", "macintosh", "cp850"}

// NeedsEncoding reports whether Read refuses a file as NotUTF8.
func NeedsEncoding(data []byte) bool {
	if len(data) > MaxBytes || isXLS(data) || isXLSX(data) {
		return false
	}
	content, err := decode(data, "")
	return err != nil && !isOtherFormat(content)
}

// ToUTF8 converts a file that NeedsEncoding. It returns false if the file is not valid in that encoding.
func ToUTF8(data []byte, encoding string) (text []byte, ok bool) {
	text, err := decode(data, encoding)
	return text, err == nil
}

// Sample is the first value of a file that is not UTF-8, as an encoding reads it.
func Sample(data []byte, encoding string) string {
	const mostRunes = 60
	for value := range bytes.FieldsFuncSeq(data, func(r rune) bool { return strings.ContainsRune("\r\n\t,;|\"", r) }) {
		if !utf8.Valid(value) {
			text, _ := charset.Decode(value, encoding) // an invalid value gives no sample
			runes := []rune(string(text))
			return string(runes[:min(len(runes), mostRunes)])
		}
	}
	return ""
}

// decode returns a file in UTF-8, or an error with the file as it is.
func decode(data []byte, encoding string) ([]byte, error) {
	text, err := charset.Decode(data, encoding)
	beginsWithZero := bytes.IndexByte(text[:min(len(text), 2)], 0) >= 0 // as UTF-16 does, which may pass for UTF-8
	if err != nil || beginsWithZero {
		return data, charset.ErrInvalid
	}
	return text, nil
}
