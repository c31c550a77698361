package secret

import (
	"regexp"

	"comanda/schema/translate"
)

var (
	quoted = regexp.MustCompile("^[\"'`\u2018-\u201f].*[\"'`\u2018-\u201f]$")
	named  = regexp.MustCompile(`(?i)^(export )?[a-z_-]*(secret|token|key|password)[a-z_-]*\s*[=:]\s*\S`)
)

// CheckLine refuses a line in which more stands than a secret: every signature would fail without a visible cause. The
// error goes on where "line 1" stops, and holds nothing of the line.
func CheckLine(line string) error {
	switch {
	case quoted.MatchString(line):
		return translate.Errorf("has quotes around the secret: leave them out")
	case named.MatchString(line):
		return translate.Errorf("has a name before the secret: put in the secret alone")
	}
	return nil
}
