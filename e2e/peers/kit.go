package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"comanda/store/lab/pglab"
)

// The tables have no unique key, so a step that writes twice shows in the counts.
const (
	shopTables = `CREATE SCHEMA %s;
	CREATE TABLE stock (sku int PRIMARY KEY, reserved int NOT NULL);
	CREATE TABLE charges (order_id text NOT NULL, cents int NOT NULL);
	CREATE TABLE confirmed_orders (id text NOT NULL);
	INSERT INTO stock SELECT generate_series(0, 15), 0`
	countShop = `SELECT * FROM (SELECT sum(reserved) FROM stock) s,
		(SELECT count(*), count(DISTINCT order_id) FROM charges) c, (SELECT count(*), count(DISTINCT id) FROM confirmed_orders) o`
)

const kitSettings = `[app]
url = "http://%s/comanda"
secret-file = "secret"
effects = ["stock.reserve", "charge.record", "order.confirm"]

[workflow.checkout]
step = [
  { name = "reserve", effect = "stock.reserve", payload = ".input" },
  { name = "charge", effect = "charge.record", payload = ".input", after = ["reserve"] },
  { name = "confirm", effect = "order.confirm", payload = ".input", after = ["charge"] },
]
`

// kitRows are a Node.js application's awaited checkouts. The two applications are in the folder kit.
func kitRows() (rows []row) {
	ours := contender{name: "the checkout in Node.js", at: near, open: openKitShop}
	theirs := contender{name: ours.name + ", DBOS", at: near, peer: "DBOS for TypeScript", open: openDBOSShop}
	for _, clients := range []int{1, 16} {
		cells := []cell{{of: ours.turns(clients), by: theirs.turns(clients)}}
		name := fmt.Sprintf("PostgreSQL, a checkout awaited in Node.js, clients %d, beside DBOS", clients)
		rows = append(rows, row{fmt.Sprint("kit-", clients), name, cells, "each attempt is on disk before its send; signed HTTP; jq"})
	}
	return rows
}

// nodeShop is one of the applications. Its clients run in its own process.
type nodeShop struct {
	*server
	tables string // the URL of its schema
	runs   int

	engine     *comanda // nil for DBOS
	url, token string   // of the engine
}

// installShops copies the applications and this tree's kit into dir, with the packages of the lock file.
func installShops(ctx context.Context, dir string) error {
	if err := os.CopyFS(dir, os.DirFS("kit")); err != nil {
		return fmt.Errorf("run this in e2e/peers of comanda's source: %w", err)
	}
	npm := exec.CommandContext(ctx, "npm", "ci", "--prefix", dir, "--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund")
	if out, err := npm.CombinedOutput(); err != nil {
		return fmt.Errorf("npm ci: %w\n%s", err, out)
	}
	return os.CopyFS(filepath.Join(dir, "node_modules", "comanda"), os.DirFS(filepath.Join(root, "handlers", "kits", "node")))
}

func startShop(ctx context.Context, b bench, script string, env ...string) (s *nodeShop, err error) {
	dir := filepath.Join(b.dir, "shop")
	if err := installShops(ctx, dir); err != nil {
		return nil, err
	}
	database, _, _ := strings.Cut(b.direct, "?")
	schema := b.schema + "_shop"
	s = &nodeShop{tables: database + "?search_path=" + schema}
	if _, err := pglab.Ask(ctx, s.tables, fmt.Sprintf(shopTables, schema)); err != nil {
		return nil, err
	}
	env = append(env, "DATABASE_URL="+database, "PGOPTIONS=-c search_path="+schema)
	s.server, err = start(ctx, env, filepath.Join(dir, "log"), regexp.MustCompile(`listening on (\S+)\n`), "node", filepath.Join(dir, script))
	return s, err
}

func openDBOSShop(ctx context.Context, b bench) (awaiter, error) {
	return startShop(ctx, b, "dbos.mjs", "DBOS__CLOUD=false") // true would force its admin server and telemetry on
}

func openKitShop(ctx context.Context, b bench) (awaiter, error) {
	s, err := startShop(ctx, b, "comanda.mjs", "COMANDA_APP_SECRET="+secret, "OUTBOX="+b.schema+".outbox")
	if err != nil {
		return nil, err
	}
	if err := s.startEngine(ctx, b); err != nil {
		return nil, errors.Join(err, s.engine.stop(), s.stop())
	}
	return s, nil
}

func (s *nodeShop) startEngine(ctx context.Context, b bench) (err error) {
	settings := filepath.Join(b.dir, "comanda.toml")
	s.engine = &comanda{exe: b.exe, site: b.site, relays: true, flags: []string{"--config", settings}}
	text := fmt.Appendf(nil, kitSettings, s.client.addr)
	err = errors.Join(os.WriteFile(settings, text, 0o600), os.WriteFile(filepath.Join(b.dir, "secret"), []byte(secret), 0o600))
	if err != nil {
		return err
	}
	if err := s.engine.serve(ctx); err != nil {
		return err
	}
	s.url = "http://" + s.engine.servers[0].client.addr
	s.token, err = s.engine.addToken()
	return err
}

// turn returns the latency of each checkout in ms, and how long all took. Each checkout so far must have written once.
func (s *nodeShop) turn(ctx context.Context, clients int, length time.Duration) (latencies []float64, seconds float64, err error) {
	request := fmt.Appendf(nil, `{"clients":%d,"ms":%d,"url":%q,"token":%q}`, clients, length.Milliseconds(), s.url, s.token)
	response, err := s.client.do(ctx, http.MethodPost, "/turn", request)
	if err != nil {
		return nil, 0, err
	}
	var got struct {
		Latencies []float64
		Seconds   float64
	}
	if err := json.Unmarshal(response, &got); err != nil {
		return nil, 0, err
	}
	s.runs += len(got.Latencies)
	var n [5]int
	err = withDB(s.tables, func(db *sql.DB) error { return count(ctx, db, countShop, &n[0], &n[1], &n[2], &n[3], &n[4]) })
	if err != nil {
		return nil, 0, err
	}
	if n != [5]int{s.runs, s.runs, s.runs, s.runs, s.runs} {
		err = fmt.Errorf("%d checkouts have reserved %d units, made %d charges for %d orders and %d confirmations of %d", s.runs, n[0], n[1], n[2], n[3], n[4])
	}
	return got.Latencies, got.Seconds, err
}

// await is not called: the application takes whole turns.
func (s *nodeShop) await(context.Context, string, int) error { return errors.ErrUnsupported }

func (s *nodeShop) finish(context.Context, int) error {
	if s.engine == nil {
		return s.stop()
	}
	return errors.Join(s.engine.close(), s.stop())
}
