package store

import "strings"

// Nearly every statement serves both databases as it stands. secondTexts has the exceptions: a statement, or a part of
// several, and then PostgreSQL's text of it. TestEveryStatementPrepares holds both.
var secondTexts = []string{}

var forPostgres = strings.NewReplacer(secondTexts...).Replace
