package repair

import (
	"fmt"
	"slices"

	"comanda/store/journal"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/views"
)

// recount makes the derived tables anew. The balances, drawers and totals stay if only their entries are lost, since they
// then know more than those.
func (m *mender) recount() error {
	isDamaged := func(table string) bool { return slices.Contains(m.recounted, table) }
	hasChanged := len(m.recounted)+len(m.Losses) > 0 || m.NewestLost
	steps := []struct {
		isDue bool
		what  string
		do    func() error
	}{
		{isDamaged("credit_balances"), "the customers' balances", m.recountBalances},
		{isDamaged("index_totals"), "the payments of debt", m.recountCollected},
		{isDamaged("drawers") || isDamaged("till_totals"), "the till's sums", func() error { return journal.Recount(journal.In(m.tx)) }},
		{isDamaged("article_codes") || m.Lost("articles"), "the articles' codes", func() error { return stock.ReindexCodes(stock.In(m.tx)) }},
		{hasChanged, "the tickets and the reports", func() error { return views.DeriveRows(views.In(m.tx)) }},
	}
	for _, step := range steps {
		if !step.isDue {
			continue
		}
		if err := step.do(); err != nil {
			return fmt.Errorf("recount %s: %w", step.what, err)
		}
	}
	return nil
}

// With max(), SQLite takes the other columns from the newest entry.
const (
	sqlNewestBalances = `SELECT customer_id, currency, balance
	FROM (SELECT customer_id, currency, balance, max(seq) FROM credit_entries GROUP BY customer_id, currency)
	WHERE trim(balance, '-0.') <> '' AND customer_id <> '` + shop.Forgotten + `'`
	sqlBalancesOfEntries = `INSERT OR IGNORE INTO credit_balances (customer_id, currency, balance) ` + sqlNewestBalances
)

func (m *mender) recountBalances() error {
	_, err := m.sql.Exec(sqlBalancesOfEntries)
	return err
}

func (m *mender) recountCollected() error {
	isComplete, err := shop.RecountCollected(shop.In(m.tx))
	if err != nil {
		return err
	}
	if !isComplete {
		m.recounted = slices.DeleteFunc(m.recounted, func(table string) bool { return table == "index_totals" })
		m.Of("index_totals").Exact = false
	}
	return nil
}
