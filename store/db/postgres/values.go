package postgres

import (
	"database/sql/driver"
	"encoding/hex"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// The ids of types in pg_type. For typeAny the server infers one.
const (
	typeAny     = 0
	typeBool    = 16
	typeBytes   = 17
	typeInt8    = 20
	typeInt2    = 21
	typeInt4    = 23
	typeText    = 25
	typeFloat4  = 700
	typeFloat8  = 701
	typeNumeric = 1700
)

// parameters are a statement's arguments on the wire. Their types are those of the Go values, as in SQLite. The server
// would infer 32 bits from "$1 = 0".
type parameters struct {
	values  [][]byte
	formats []int16 // 1 is binary
	types   []rune  // so that they make a string
}

func encode(args []any) (parameters, error) {
	p := parameters{make([][]byte, len(args)), make([]int16, len(args)), make([]rune, len(args))}
	for i, arg := range args {
		value, err := driver.DefaultParameterConverter.ConvertValue(arg)
		if err != nil {
			return p, err
		}
		switch v := value.(type) {
		case nil:
		case int64:
			p.values[i], p.types[i] = strconv.AppendInt(nil, v, 10), typeInt8
		case float64:
			p.values[i], p.types[i] = strconv.AppendFloat(nil, v, 'g', -1, 64), typeFloat8
		case bool: // both a bigint and a boolean read these digits
			p.values[i], p.types[i] = []byte("0"), typeAny
			if v {
				p.values[i] = []byte("1")
			}
		case string:
			p.values[i], p.types[i] = []byte(Storable(v)), typeText
		case []byte:
			p.values[i], p.types[i], p.formats[i] = v, typeBytes, 1
		default:
			return p, fmt.Errorf("argument %d is a %T, which no column holds", i+1, v)
		}
	}
	return p, nil
}

// Storable replaces NUL and broken UTF-8, which PostgreSQL refuses in a text. Ids have neither; a gateway's words may.
func Storable(text string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(text, "\uFFFD"), "\x00", "\uFFFD")
}

// decodeRow gives the values of the current row SQLite's types: nil, int64, float64, string and []byte.
func decodeRow(r *pgconn.ResultReader) []driver.Value {
	row := make([]driver.Value, len(r.Values()))
	for i, text := range r.Values() {
		if text != nil {
			row[i] = decode(r.FieldDescriptions()[i].DataTypeOID, string(text))
		}
	}
	return row
}

func decode(of uint32, text string) driver.Value {
	switch of {
	case typeBool:
		return int64(strings.Count(text, "t"))
	case typeBytes:
		if bytes, err := hex.DecodeString(strings.TrimPrefix(text, `\x`)); err == nil {
			return bytes
		}
	case typeInt2, typeInt4, typeInt8, typeNumeric: // a fraction stays exact text
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n
		}
	case typeFloat4, typeFloat8:
		if f, err := strconv.ParseFloat(text, 64); err == nil {
			return f
		}
	}
	return text
}

func columnNames(r *pgconn.ResultReader) (names []string) {
	for _, f := range r.FieldDescriptions() {
		names = append(names, f.Name)
	}
	return names
}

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
