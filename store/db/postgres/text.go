package postgres

import "regexp"

var (
	secondText = regexp.MustCompile(`(?s)/\*SQLite\*/(?:[^/]|/[^*])*/\*PostgreSQL(.*?)\*/`)
	notInList  = regexp.MustCompile(`\bNOT IN ` + listArgument)
	inList     = regexp.MustCompile(`\bIN ` + listArgument)
)

// listArgument matches the subquery that reads an argument with a list of ids or of texts.
const listArgument = `(\(SELECT value FROM json_each\(\$\d+(?:, '\$')?\)\))`

// Text returns a statement as PostgreSQL runs it. Where no words serve both databases, a statement has both texts:
//
//	SELECT /*SQLite*/ CAST(body AS TEXT) /*PostgreSQL as_text(body)*/ FROM events
//
// SQLite runs that as it stands, since the second text is a comment. Either text may be empty, and they do not nest.
//
// A list in an argument becomes an array. PostgreSQL would plan `id IN (SELECT value FROM json_each($1))` as a join, which
// walks the whole table if that was small at the time. A comparison with an array is a condition on the index.
func Text(statement string) string {
	text := secondText.ReplaceAllString(statement, "$1")
	text = notInList.ReplaceAllString(text, "<> ALL (ARRAY$1)")
	return inList.ReplaceAllString(text, "= ANY (ARRAY$1)")
}
