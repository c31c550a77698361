package store

import (
	"fmt"
	"go/ast"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/views"
)

// filesOwn are the statements that never run on a server, besides those of package db and of a repair.
func filesOwn() []string {
	return append([]string{sqlText("backup.sqlTables"), sqlText("backup.sqlIndexesOf"), sqlText("doctor.sqlSchema"), sqlText("backup.sqlOrphans"),
		sqlText("backup.sqlDescribe"), sqlText("backup.sqlHomeTable"), sqlText("backup.sqlInsertHome"), sqlText("backup.sqlSecondPage"),
		sqlText("backup.sqlHasTables"), sqlText("outbox.sqlNewHome"), sqlText("restore.sqlReplacedHas"), sqlText("restore.sqlReplacedHasCodes"),
		sqlText("retain.sqlHasLitestream"), sqlText("retain.sqlTxResultSlice"), sqlText("retain.sqlTxResultsOf"), sqlText("retain.sqlTxResult"),
		sqlText("retain.sqlTxResultsWithHint"), sqlText("retain.sqlErasedTxResults"), sqlText("retain.sqlHasLooseTxResult"),
		sqlText("retain.sqlForgetTxResult"), sqlText("upgrade.sqlTriggerText")}, views.SQLDerivedRows...)
}

// commonStatements are those that run on both databases.
func commonStatements() []string {
	s, own, forms := readSource(), filesOwn(), scrubForms()
	s.files = slices.DeleteFunc(slices.Clone(s.files), func(f *ast.File) bool { return f.Name.Name == "db" || f.Name.Name == "repair" })
	beginnings := []string{sqlText("outbox.sqlInsertTickets"), sqlText("shop.insertForm"), sqlText("retain.forgetReasons"), sqlText("stock.putArticlesForm"),
		sqlText("upgrade.sqlOldAtShop")} // the last is for an older schema
	all := slices.DeleteFunc(slices.Concat(s.texts(statement), variants(), doctor.Invariants()), func(text string) bool {
		return slices.Contains(own, text) || slices.Contains(beginnings, text) || slices.Contains(forms, text)
	})
	for i, text := range all {
		if db.IsRowStatement(text) {
			all[i] = db.TextsOf(text).AllRows
		}
	}
	return all
}

func prepareOnServer(t *testing.T) {
	_, url := openOnServer(t)
	client, err := db.Client(url)
	noError(t, err)
	defer client.Close()
	const untypedParameter = "42P18" // the driver declares the types
	for _, text := range commonStatements() {
		if _, err := client.Exec(`DEALLOCATE ALL; PREPARE x AS ` + text); err != nil && !strings.Contains(err.Error(), untypedParameter) {
			t.Errorf("%s\n%v", text, err)
		}
	}
}

// wordsOfSQLite are those that PostgreSQL lacks or reads otherwise, each with the words to use.
var wordsOfSQLite = map[string]string{
	`GLOB`:                           "LIKE, substr or instr",
	`iif\(|ifnull\(`:                 "CASE or coalesce",
	`group_concat\(`:                 "string_agg",
	`char\(`:                         "the character itself",
	`(INSERT|UPDATE) OR |REPLACE IN`: "ON CONFLICT",
	`IS (NOT )?([a-z'$(]|NULLIF)`:    "IS [NOT] DISTINCT FROM",
	`CROSS JOIN \w+( AS \w+)? ON`:    "WHERE for the condition",
	`AS INTEGER`:                     "BIGINT, which has 64 bits in both",
	`X'|AS BLOB`:                     "an argument",
	`INDEXED`:                        "a second text",
	`LIMIT -`:                        "a large limit",
	`substr\([\w.]+, -`:              "a start counted from length()",
	`json_each\([^$,()]*\)`:          "json_each(…, '$'), except for a list of ids",
	`strftime\(|printf\(|typeof\(|total\(|NOCASE`:         "Go",
	`sqlite_|pragma_|CAST\([\w.]*(body|answer) AS TEXT\)`: "a second text, or list the statement in filesOwn",
}

func TestNoWordsOfSQLiteAlone(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	var all string
	for _, text := range commonStatements() {
		all += postgres.Text(runs.WithStepSQL(shop.OrderSQL).Fill(text)) + "\n"
	}
	for _, found := range regexp.MustCompile(`(/\*|\*/).*`).FindAllString(all, -1) {
		t.Errorf("%s\n\tis left of a second text: write /*SQLite*/ … /*PostgreSQL …*/, and no other comment", found)
	}
	for words, instead := range wordsOfSQLite {
		for _, found := range regexp.MustCompile(`\b(`+words+`).*`).FindAllString(all, -1) {
			t.Errorf("%s\n\tis SQLite's alone: use %s", found, instead)
		}
	}
}

// rowsOf prints each row of a query's answer.
func rowsOf(t *testing.T, db *DB, query string, args ...any) (rows []string) {
	t.Helper()
	a, err := db.Query(t.Context(), query, args...)
	if err != nil {
		t.Fatalf("%s %q: %v", query, args, err)
	}
	for _, row := range a.Rows {
		rows = append(rows, strings.TrimSpace(fmt.Sprintln(row...)))
	}
	return rows
}

func TestFunctionsAgree(t *testing.T) {
	server, _ := openOnServer(t)
	file := openNew(t)
	for expression, docs := range map[string][]string{
		sqlText("retain.impersonal"):                                    {`{"z":2154.00,"reason":"x","customer_id":"7","refs":{"mail":"a","payment":"p\"ñ"},"a":[1e2]}`, `{"refs":null}`, `{}`, `[1]`, `7`, `{"a`, ``},
		sqlText("retain.namesWanted"):                                   {`{"customer_id":7}`, `[{"Customer":{"ID":"7"}}]`, `{"customer":[7]}`, `{"id":7}`, "{\"customer\":\t{\r\n\"id\": \"7\"", `{"customer_id":77,`},
		`json_valid(doc), json_extract(doc, '$.refs'), doc -> '$.refs'`: {`{"refs":{"b":"\\u0000","a":"\ud83d\ude00"},"x":"\u0000 \ud83d","n":1e999999}`, `{"refs":null}`, `{"refs":"a"}`, `[]`},
		`json_set(doc, '$.for', '')`:                                    {`{}`, `{"for":"a","b":{"c":1}}`, `{"b":1}`},
		`unixepoch(doc)`:                                                {`2026-03-01T10:00:00.7-06:00`, `2026-03-01T10:00:00`, `2026-13-01`, `today`, ``},
		`instr(doc, ':'), quote(doc), +doc`:                             {`ñ:'`, ``},
		`(SELECT sum(value) FROM json_each(doc))`:                       {`[]`, `[1,5000000000]`},
		`(SELECT string_agg(` + sqlText("backup.lineSKU") + `, ',') FROM json_each(doc, '$') AS l)`: {`[{"sku":"a"},"b",{},{"sku":"c"}]`, `null`},
	} {
		query := `SELECT ` + expression + ` FROM (SELECT CAST($1 AS TEXT) AS doc, '7' AS wanted LIMIT 1) AS one`
		for _, doc := range docs {
			if got, want := rowsOf(t, server, query, doc), rowsOf(t, file, query, doc); !slices.Equal(got, want) {
				t.Errorf("%s\nof %s is %q, and in SQLite %q", expression, doc, got, want)
			}
		}
	}
}

// The ordinary paths that reach for a file's pages work on a server too.
func TestUpkeepOnServer(t *testing.T) {
	db, url := openOnServer(t)
	ctx := t.Context()
	for _, key := range []string{"a", "a", "b"} {
		update(t, db, func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "o", EffectType: "test", Payload: "{}", Key: key})
			return err
		})
	}
	update(t, db, func(tx *outbox.Tx) error {
		return outbox.Overwriting(tx, func() error { return outbox.SQL(tx).ExecAll(shop.SQLPruneTicket, 1) })
	})
	if m, err := db.Views.Metrics(ctx); err != nil || m.TicketsEver != 2 || m.DatabaseBytes == 0 {
		t.Errorf("metrics: %+v, %v", m, err)
	}
	update(t, db, func(tx *outbox.Tx) error {
		return shop.In(tx).KeepRefused(shop.Refused{Problem: "unsigned", Body: []byte(`{"customer_id":"Peña","name":"Pe` + "\xc3")})
	})
	if r, err := db.Retention.Forget(ctx, "Peña", "ana", nil); err != nil || r.Refused != 1 {
		t.Errorf("forget: %+v, %v", r, err)
	}
	_, err := db.Retention.Prune(ctx, retain.Pruning{})
	noError(t, err)
	noError(t, db.TrimCommits(ctx))
	_, err = db.Backups.CheckFile(ctx, true)
	noError(t, err)
	_, err = (&outbox.IndexCheck{DB: db.DB}).ParkImpossible(ctx)
	noError(t, err)
	update(t, db, func(tx *outbox.Tx) error {
		_, err := execIn(tx, sqlText("login.sqlSetAccount"), "ana", "view", "$argon2id$", 1, "")
		return err
	})
	for url, want := range map[string]bool{url: true, pgtest.URL(t): false} {
		if has, err := login.HasAccounts(ctx, url); err != nil || has != want {
			t.Errorf("HasAccounts = %v, %v; want %v", has, err, want)
		}
	}
}
