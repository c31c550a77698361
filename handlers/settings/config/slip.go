package config

import (
	"bytes"
	"errors"
	"regexp"
	"strings"
	"unicode"
)

const backslashAdvice = `in double quotes a backslash begins an escape, so write a Windows path in single quotes, such as 'C:\shop\file'`

// checkPath refuses a path such as "C:\new\token", which is valid TOML, but has a line break and a tab.
func checkPath(path string) error {
	if strings.ContainsFunc(path, unicode.IsControl) {
		return errors.New("has a control character: " + backslashAdvice)
	}
	return nil
}

// slips are the faults that word processors, web pages and other languages bring into a line, each with its remedy. The
// first that fits is told.
var slips = []struct {
	in   *regexp.Regexp
	says string
}{
	{regexp.MustCompile("[\u2018-\u201f\u00ab\u00bb\u2032\u2033\uff02]"), `write straight quotes ("), not those of a word processor`},
	{regexp.MustCompile("[\u00a0\u2000-\u200f\u202f\u2060\u3000\ufeff]"), "a character that looks like a space, or like nothing, came with the text from a web page: type the line anew"},
	{regexp.MustCompile("^\\s*(```|~~~)"), "leave this line out"},
	{regexp.MustCompile(`^[^=]*=[\s\[]*"[^"]*\\`), backslashAdvice},
	{regexp.MustCompile(`=\s*(?i:true|false|yes|no|on|off)\s*(#|$)`), "write true or false, in small letters"},
	{regexp.MustCompile(`=\s*[^\s"'\[{0-9+-]`), "write a text in quotes"},
	{regexp.MustCompile(`^\s*[A-Za-z0-9_-]+\s*:`), "write = between a key and its value"},
}

// slip says what is likely wrong in a line that is no TOML, from 1 on, as the end of a sentence; "" if nothing is known. It
// repeats nothing of the line, which may hold a secret.
func slip(text []byte, line int) string {
	lines := bytes.Split(text, []byte("\n"))
	if line < 1 || line > len(lines) {
		return ""
	}
	for _, s := range slips {
		if s.in.Match(lines[line-1]) {
			return ": " + s.says
		}
	}
	return ""
}
