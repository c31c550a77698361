package recovery

import (
	"testing"

	"comanda/store/backup"
	"comanda/store/repair"
)

func TestTheWayThatLosesLessIsRecommended(t *testing.T) {
	sales := repair.Loss{Table: "till_journal", Topic: "till", Money: true, Rows: 5, Exact: true}
	for name, c := range map[string]struct {
		loss       repair.Loss
		later      backup.Trade
		wantBackup bool
	}{
		"more is lost than came later": {sales, backup.Trade{Sales: 2, Postings: 2}, true},
		"most came after the backup":   {sales, backup.Trade{Sales: 4, LostRows: 4}, false},
		"as much":                      {sales, backup.Trade{Sales: 3, Postings: 2}, false},
		"an unknown number":            {repair.Loss{Table: "articles", Topic: "stock"}, backup.Trade{}, true},
		"only the log":                 {repair.Loss{Table: "operator_log", Topic: "history", Rows: 40}, backup.Trade{}, false},
		"only logins":                  {repair.Loss{Table: "sessions", Topic: "access", Rows: 3}, backup.Trade{}, false},
		"all was made again":           {repair.Loss{Table: "credit_limits", Topic: "customers", Rows: 9, Rebuilt: 9, Exact: true}, backup.Trade{}, false},
	} {
		if got := prefersBackup(repair.Report{Losses: []repair.Loss{c.loss}}, c.later); got != c.wantBackup {
			t.Errorf("%s: the backup is preferred: %t", name, got)
		}
	}
}

func TestABackupLosesNothingOnlyIfThatIsSure(t *testing.T) {
	lacks := func(table string) repair.Report {
		return repair.Report{Losses: []repair.Loss{{Table: table, Rows: 1, Exact: true}}}
	}
	for name, c := range map[string]struct {
		report repair.Report
		later  backup.Trade
		want   bool
	}{
		"the tables of trade are whole":    {lacks("articles"), backup.Trade{}, true},
		"only the clock tells":             {lacks("articles"), backup.Trade{ByClock: true}, false},
		"a lost payment may be later":      {lacks("credit_entries"), backup.Trade{}, false},
		"no number was left for a payment": {lacks("credit_entries"), backup.Trade{IsIdle: true}, true},
		"the newest commits are lost":      {repair.Report{NewestLost: true}, backup.Trade{IsIdle: true}, false},
	} {
		if got := losesNoTrade(c.report, c.later); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
