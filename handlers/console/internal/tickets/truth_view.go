package tickets

import (
	"html/template"
	"strconv"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/store/doctor"
)

// truthView is the page of the checks.
type truthView struct {
	RunningFor string        // "" unless a check is running
	Last       *checkResults // nil before the first check has ended
}

type checkResults struct {
	Age     string
	Error   string
	Queries []queryResult
	Doctor  []checkResult
}

type checkResult struct {
	Level      doctor.Level
	LevelLabel string
	Name       template.HTML
	Answer     string
	Detail     string
	Advice     string // in place of Detail
}

type queryResult struct {
	checkResult
	SQL    string
	TookMS string
}

// newTruthView takes the start of the running check, or zero; the last answers, or nil; and page.Site.Hold.
func newTruthView(l *page.Language, began time.Time, last *Answers, hold string) truthView {
	var view truthView
	if !began.IsZero() {
		view.RunningFor = l.Age(time.Since(began).Milliseconds())
	}
	if last == nil {
		return view
	}
	var advice map[string]string
	if l.NoShop {
		last = last.WithoutShop()
		advice = AdviceWithoutShop(l, hold)
	}
	view.Last = &checkResults{Age: l.Age(time.Since(last.At).Milliseconds()), Error: last.Wrong}
	for _, asked := range last.Asked {
		view.Last.Queries = append(view.Last.Queries, queryResult{
			checkResult: newCheckResult(l, asked.Check),
			SQL:         asked.SQL,
			TookMS:      strconv.FormatInt(asked.Took.Milliseconds(), 10),
		})
	}
	for _, check := range last.Doctor {
		result := newCheckResult(l, check)
		result.Advice = advice[check.Code]
		view.Last.Doctor = append(view.Last.Doctor, result)
	}
	return view
}

func newCheckResult(l *page.Language, c doctor.Check) checkResult {
	return checkResult{
		Level:      c.Level,
		LevelLabel: l.Say("level." + string(c.Level)),
		Name:       l.Said("check."+c.Code, c.Name, "Of", c.Of),
		Answer:     c.Answer,
		Detail:     c.Detail,
	}
}
