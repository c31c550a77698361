package trends

import (
	"net/http"
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/trend"
)

// overviewView has the last hour of all effects and workflows. Those in trouble come first.
type overviewView struct {
	Rows      []overviewRow
	Schedules []scheduleRow
}

type overviewRow struct {
	Name, Href string
	IsWorkflow bool
	Sum        summary
	Stopped    *acts.Target // nil while it is up
	Says       []page.Sentence
}

// overview is GET /trends.
func (c *Pages) overview(v *page.Visit) error {
	var view overviewView
	var targets []acts.Target
	var spikes health.List
	var hours []Hour
	err := v.View(func(tx *outbox.Tx) (err error) {
		targets, err = acts.Targets(tx, c.TargetNames)
		if err != nil {
			return err
		}
		targets = slices.DeleteFunc(targets, func(t acts.Target) bool { return !t.Real() || t.Address == outbox.SeveralGateways })
		readHour := func(t acts.Target) (Hour, error) { return ReadHour(tx, t.Name) }
		return tx.Together(
			db.Into(&spikes, trend.In(tx).Spikes),
			func() (err error) { hours, err = outbox.Map(tx, targets, readHour); return err },
			func() (err error) { view.Schedules, err = c.readSchedules(tx); return err })
	})
	if err != nil {
		return err
	}
	var calm []overviewRow
	for i, target := range targets {
		row := newOverviewRow(v.Lang, target, hours[i], spikes)
		if row.Stopped != nil || len(row.Says) > 0 {
			view.Rows = append(view.Rows, row)
		} else {
			calm = append(calm, row)
		}
	}
	view.Rows = append(view.Rows, calm...)
	return v.Show(http.StatusOK, "trends", page.Sheet{Live: true, Every: 15, Body: view})
}

func newOverviewRow(l *page.Language, t acts.Target, hour Hour, spikes health.List) overviewRow {
	row := overviewRow{Name: t.Name, Href: page.TrendPath(t.Name), IsWorkflow: page.IsWorkflow(t), Sum: newSummary(l, hour.Sum(0, len(hour.Points)))}
	if t.State != outbox.TargetUp {
		row.Stopped = &t
	}
	for _, spike := range spikes {
		if spike.Subject == t.Name {
			row.Says = l.TroubleSentences(health.List{spike})
		}
	}
	if !row.IsWorkflow {
		row.Says = append(row.Says, hour.Symptoms().Sentences(l)...)
	}
	return row
}
