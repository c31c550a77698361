package recovery

import (
	"testing"

	"comanda/store"
)

func TestTheWayThatLosesLessIsRecommended(t *testing.T) {
	sales := store.TableLoss{Table: "till_journal", Topic: "till", Money: true, Rows: 5, Exact: true}
	for name, c := range map[string]struct {
		loss       store.TableLoss
		later      store.Trade
		wantBackup bool
	}{
		"more is lost than came later": {sales, store.Trade{Sales: 2, Postings: 2}, true},
		"most came after the backup":   {sales, store.Trade{Sales: 4, LostRows: 4}, false},
		"as much":                      {sales, store.Trade{Sales: 3, Postings: 2}, false},
		"an unknown number":            {store.TableLoss{Table: "articles", Topic: "stock"}, store.Trade{}, true},
		"only the log":                 {store.TableLoss{Table: "operator_log", Topic: "history", Rows: 40}, store.Trade{}, false},
		"only logins":                  {store.TableLoss{Table: "sessions", Topic: "access", Rows: 3}, store.Trade{}, false},
		"all was made again":           {store.TableLoss{Table: "credit_limits", Topic: "customers", Rows: 9, Rebuilt: 9, Exact: true}, store.Trade{}, false},
	} {
		if got := prefersBackup(store.RepairReport{Losses: []store.TableLoss{c.loss}}, c.later); got != c.wantBackup {
			t.Errorf("%s: the backup is preferred: %t", name, got)
		}
	}
}

func TestABackupLosesNothingOnlyIfThatIsSure(t *testing.T) {
	lacks := func(table string) store.RepairReport {
		return store.RepairReport{Losses: []store.TableLoss{{Table: table, Rows: 1, Exact: true}}}
	}
	for name, c := range map[string]struct {
		report store.RepairReport
		later  store.Trade
		want   bool
	}{
		"the tables of trade are whole":    {lacks("articles"), store.Trade{}, true},
		"only the clock tells":             {lacks("articles"), store.Trade{ByClock: true}, false},
		"a lost payment may be later":      {lacks("credit_entries"), store.Trade{}, false},
		"no number was left for a payment": {lacks("credit_entries"), store.Trade{IsIdle: true}, true},
		"the newest commits are lost":      {store.RepairReport{NewestLost: true}, store.Trade{IsIdle: true}, false},
	} {
		if got := losesNoTrade(c.report, c.later); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
