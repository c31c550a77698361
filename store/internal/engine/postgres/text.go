package postgres

import "regexp"

var secondText = regexp.MustCompile(`(?s)/\*SQLite\*/(?:[^/]|/[^*])*/\*PostgreSQL(.*?)\*/`)

// Text returns a statement as PostgreSQL runs it. Where no words serve both databases, a statement has both texts:
//
//	SELECT /*SQLite*/ CAST(body AS TEXT) /*PostgreSQL as_text(body)*/ FROM events
//
// SQLite runs that as it stands, since the second text is a comment. Either text may be empty, and they do not nest.
func Text(statement string) string { return secondText.ReplaceAllString(statement, "$1") }
