package terminal

import "regexp"

// singleQuotes has the typographic ones too, since they end a string in PowerShell.
var singleQuotes = regexp.MustCompile("['\u2018-\u201b]")

// QuoteForPowerShell makes a text one word that PowerShell takes literally.
func QuoteForPowerShell(s string) string { return "'" + singleQuotes.ReplaceAllString(s, "$0$0") + "'" }
