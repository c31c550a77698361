package db

import (
	"regexp"
	"strings"
	"sync"
	"testing"

	"comanda/store/lab/pgtest"
)

const sqlInstalledIn = `SELECT concat(string_agg(schemaname, ' ' ORDER BY schemaname)) FROM pg_tables WHERE tablename = 'schema_steps'`

// Each case has a database of its own, which the role shop owns.
func TestServerChoosesItsSchema(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	server := pgtest.Server(t)
	for _, role := range []string{"shop", "comanda", "guest", `"Odd one"`} {
		askServer(t, server.URL(), `CREATE ROLE `+role+` LOGIN PASSWORD 'secret'`)
	}
	const ownOrders = `CREATE TABLE public.orders (id int)`
	for _, c := range []struct {
		name       string
		existing   string // the schema in which shop has set comanda up before
		prepare    string // the administrator's SQL
		role       string
		parameters string
		refusal    string // a statement in it is run, and must help
		runBy      string // the role that the refusal names for that
		want       string // the schemas that have comanda's tables in the end
	}{
		{name: "empty", role: "shop", want: "comanda"},
		{name: "application", prepare: ownOrders, role: "shop", want: "comanda"},
		{name: "applications_path", prepare: `CREATE SCHEMA app AUTHORIZATION shop; ALTER DATABASE applications_path SET search_path = app`,
			role: "shop", want: "comanda"},
		{name: "named_in_options", prepare: `CREATE SCHEMA mine AUTHORIZATION shop`, role: "shop",
			parameters: "?options=-csearch_path%3Dmine", want: "mine"},
		{name: "missing_in_options", role: "shop", parameters: "?options=-csearch_path%3Dmine", refusal: "create the schema that"},
		{name: "in_public", existing: "public", prepare: `CREATE SCHEMA shop AUTHORIZATION shop`, role: "shop", want: "public"},
		{name: "in_the_roles_schema", existing: "shop", role: "shop", want: "shop"},
		{name: "lost_table", existing: "public", prepare: `DROP TABLE writer CASCADE`, role: "shop", refusal: "nothing was touched", want: "public"},
		{name: "off_the_path", existing: "other", role: "shop", refusal: "add search_path=other", want: "other"},
		{name: "of_another_role", existing: "comanda", role: "guest", refusal: "use the role that owns", want: "comanda"},
		{name: "of_another_program", prepare: `CREATE SCHEMA comanda AUTHORIZATION shop; CREATE TABLE comanda.menu ()`, role: "shop",
			refusal: "belongs to another program"},
		{name: "may_not_create", role: "Odd%20one", runBy: "shop",
			refusal: "the database's owner run `CREATE SCHEMA comanda; GRANT USAGE, CREATE ON SCHEMA comanda TO \"Odd one\"`", want: "comanda"},
		{name: "may_not_use", prepare: `CREATE SCHEMA comanda AUTHORIZATION "Odd one"; GRANT CREATE ON DATABASE may_not_use TO guest`, role: "guest",
			refusal: "owner \"Odd one\" run `GRANT USAGE, CREATE ON SCHEMA comanda TO guest`", runBy: "Odd%20one", want: "comanda"},
		{name: "may_not_use_public", role: "guest", parameters: "?search_path=public",
			refusal: "the database's owner run `GRANT USAGE, CREATE ON SCHEMA public TO guest`", runBy: "shop", want: "public"},
		{name: "namesake", prepare: `GRANT CREATE ON DATABASE namesake TO comanda; ` + ownOrders + `; ALTER TABLE orders OWNER TO comanda`,
			role: "comanda", refusal: "`ALTER ROLE comanda SET search_path = public` as that role", runBy: "comanda", want: "comanda"},
	} {
		t.Run(c.name, func(t *testing.T) {
			as := func(role string) string { return "postgres://" + role + ":secret@" + server.Addr() + "/" + c.name }
			administrator := strings.TrimSuffix(server.URL(), "postgres") + c.name + "?search_path=public"
			askServer(t, server.URL(), `CREATE DATABASE `+c.name+` OWNER shop`)
			if c.existing != "" {
				mustMigrateBefore(t, as("shop")+"?search_path="+c.existing, "logged_bell")
			}
			askServer(t, administrator, c.prepare)

			url := as(c.role) + c.parameters
			if c.refusal == "" {
				mustMigrateBefore(t, url, "")
			} else {
				wantSentence(t, migrateBefore(t, url, ""), ErrRefused, c.refusal)
			}
			if statement := regexp.MustCompile("`(.*)`").FindStringSubmatch(c.refusal); statement != nil {
				askServer(t, as(c.runBy), statement[1])
				mustMigrateBefore(t, url, "")
			}
			if got := askServer(t, administrator, sqlInstalledIn); got != c.want {
				t.Errorf("comanda is in %q, want %q", got, c.want)
			}
		})
	}
}

func TestServerFirstStartsAgreeOnTheSchema(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := pgtest.Server(t).URL()
	var starts sync.WaitGroup
	for range 4 {
		starts.Go(func() {
			if err := migrateBefore(t, url, ""); err != nil {
				t.Error(err)
			}
		})
	}
	starts.Wait()
	if got := askServer(t, url, sqlInstalledIn); got != "comanda" {
		t.Errorf("comanda is in %q", got)
	}

	// A process keeps its schema when another comanda appears on its role's path.
	running := openWithNotes(t, url, Options{})
	mustMigrateBefore(t, url+"?search_path=public", "")
	askServer(t, url, `SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = 'comanda'`)
	update(t, running, addNote)
	wantNumber(t, running, 1, sqlNotes)
}
