package store

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// Usage is what a database shows of the features that its installation uses. An upgrade's steps depend on it.
type Usage struct {
	Targets   []UsedTarget          // the real ones, without workflows
	Workflows []workflow.Definition // as the last start has set them
	Login     login.LocalLogin

	WorkflowsWithRuns []string // with unfinished ones
	SendTokens        []string
	Sources           []string
	LocalSchedules    []string // the periodic entries that follow a machine's zone

	HasUser       bool
	HasOrder      bool
	HasTill       bool
	HasAppDB      bool
	PrunesNightly bool

	RefusedWithoutLimit bool // an order of /webhooks/orders was refused, and its customer has no credit limit
}

// UsedTarget is a real target as the last start has recorded it.
type UsedTarget struct {
	Name, Address string
	IsAtLeastOnce bool
	IsInLibrary   bool // a program on package queue has it
}

// ReadUsage reads a database of any released schema as it is, and changes nothing. It may be in use.
func ReadUsage(ctx context.Context, path string, schema int) (u Usage, err error) {
	if db.IsURL(path) {
		err = db.ReadServerAsItIs(path, func(c *sql.DB) error { return u.read(ctx, c, schema) })
	} else if path, err = db.Resolve(path, true); err == nil {
		err = db.Inspect(ctx, path, func(c *sql.Conn) error { return u.read(ctx, c, schema) })
	}
	if err != nil {
		return Usage{}, fmt.Errorf("read which features the database uses: %w", err)
	}
	return u, nil
}

type querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

// rowReader takes one row of a query.
type rowReader func(*sql.Rows) error

func (u *Usage) read(ctx context.Context, c querier, schema int) error {
	var atLeastOnce, inLibrary []string
	var hasToken bool
	for _, q := range []struct {
		since int // the first released schema that has its tables and columns
		text  string
		read  rowReader
	}{
		{10, `SELECT name, url FROM targets WHERE mode = 'real' AND url <> '` + outbox.InWorkflow + `' ORDER BY name`, u.addTarget},
		{86, `SELECT name FROM targets WHERE delivery = 'at-least-once'`, appendTo(&atLeastOnce)},
		{95, `SELECT name FROM targets WHERE in_library = 1`, appendTo(&inLibrary)},
		{86, `SELECT definition FROM workflows JOIN workflow_definitions USING (digest) ORDER BY name`, u.addWorkflow},
		{86, `SELECT DISTINCT workflow FROM runs WHERE state IN ('running', 'rolling_back') ORDER BY workflow`, appendTo(&u.WorkflowsWithRuns)},
		{86, `SELECT name FROM periodic WHERE zone IN ('Local', '') ORDER BY name`, appendTo(&u.LocalSchedules)},
		{10, `SELECT 1 FROM accounts LIMIT 1`, setTrue(&u.HasUser)},
		{10, `SELECT 1 FROM tokens LIMIT 1`, setTrue(&hasToken)},
		{32, `SELECT name FROM tokens WHERE role = 'send' ORDER BY name`, appendTo(&u.SendTokens)},
		{47, `SELECT 1 FROM accounts WHERE role = 'cashier' LIMIT 1`, setTrue(&u.Login.HasCashier)},
		{100, login.SQLLocalLogin, u.setLogin},
		{32, `SELECT name FROM sources ORDER BY name`, appendTo(&u.Sources)},
		{10, `SELECT 1 FROM orders LIMIT 1`, setTrue(&u.HasOrder)},
		{47, `SELECT 1 FROM till_journal LIMIT 1`, setTrue(&u.HasTill)},
		{100, `SELECT 1 FROM comanda_app_db`, setTrue(&u.HasAppDB)},
		{32, `SELECT 1 FROM retention WHERE nightly = 1`, setTrue(&u.PrunesNightly)},
		{10, sqlRefusedWithoutLimit, setTrue(&u.RefusedWithoutLimit)},
	} {
		if schema < q.since {
			continue
		}
		if err := eachRow(ctx, c, q.text, q.read); err != nil {
			return err
		}
	}

	u.Login.HadSecret = u.Login.HadSecret || u.HasUser || hasToken
	for i, t := range u.Targets {
		u.Targets[i].IsAtLeastOnce = slices.Contains(atLeastOnce, t.Name)
		u.Targets[i].IsInLibrary = slices.Contains(inLibrary, t.Name)
	}
	return nil
}

// The id of a source's order begins with the source's name and a slash.
const sqlRefusedWithoutLimit = `SELECT 1 FROM orders AS o WHERE decision = 'refund' AND credit_source LIKE 'book%' AND order_id NOT LIKE '%/%'
	AND NOT EXISTS (SELECT 1 FROM credit_limits AS l WHERE l.customer_id = o.customer_id AND l.currency = o.currency) LIMIT 1`

func eachRow(ctx context.Context, c querier, query string, read rowReader) error {
	rows, err := c.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := read(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}

func setTrue(hasRow *bool) rowReader {
	return func(*sql.Rows) error {
		*hasRow = true
		return nil
	}
}

func appendTo(names *[]string) rowReader {
	return func(row *sql.Rows) error {
		var name string
		err := row.Scan(&name)
		*names = append(*names, name)
		return err
	}
}

func (u *Usage) addTarget(row *sql.Rows) error {
	var t UsedTarget
	err := row.Scan(&t.Name, &t.Address)
	u.Targets = append(u.Targets, t)
	return err
}

func (u *Usage) addWorkflow(row *sql.Rows) error {
	var text string
	if err := row.Scan(&text); err != nil {
		return err
	}
	var d workflow.Definition
	err := json.Unmarshal([]byte(text), &d)
	u.Workflows = append(u.Workflows, d)
	return err
}

func (u *Usage) setLogin(row *sql.Rows) error {
	return row.Scan(&u.Login.Choice, &u.Login.HasCashier, &u.Login.HasLimited, &u.Login.HadSecret)
}
