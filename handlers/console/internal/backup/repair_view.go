package backup

import (
	"errors"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/recovery"
	"comanda/schema/translate"
	"comanda/store/backup"
	"comanda/store/repair"
)

// repairingView is the page of a repair that is under way.
type repairingView struct{ ID, Elapsed string }

// repairOffer is the first way out of a damaged file.
type repairOffer struct {
	Failure  *page.Flash // of the last try, or nil
	Password *settings.PasswordPrompt
}

// comparisonView sets the losses of a repair beside those of restoring the newest good backup.
type comparisonView struct {
	Advice   string
	Repaired repairedCard
	Backup   *backupCard // nil without a good one

	ShowsOthers bool // the form for any other backup is unfolded
}

type repairedCard struct {
	ID            string
	IsRecommended bool
	Losses        *RepairLosses
	WayIn         *wayInView
}

type backupCard struct {
	Path          string
	MadeAt        int64
	IsRecommended bool
	Loses         []string
	AsksForKey    bool
}

func newRepairOffer(l *page.Language, last *recovery.Repair, password *settings.PasswordPrompt) *repairOffer {
	offer := &repairOffer{Password: password}
	switch {
	case last == nil:
	case errors.Is(last.Failure, backup.ErrNoRoom):
		offer.Failure = &page.Flash{Text: l.Say("repair.no_room")}
	case last.Failure != nil:
		offer.Failure = &page.Flash{Text: l.Say("repair.failed"), Notes: translate.Lines(last.Failure, l.Code)}
	}
	return offer
}

func newComparisonView(l *page.Language, desk *deskState, password *settings.PasswordPrompt) *comparisonView {
	c := desk.Comparison
	view := &comparisonView{Advice: l.Say("repair.advice.repair"), ShowsOthers: desk.Backup != nil}
	view.Repaired = repairedCard{
		ID:            desk.Repair.ID,
		IsRecommended: !c.PrefersBackup,
		Losses:        NewRepairLosses(l, &desk.Repair.Report),
		WayIn:         &wayInView{AsksForNewUser: desk.RepairNeedsUser, Password: password},
	}
	if c.Backup == nil {
		view.Advice = l.Say("repair.advice.no_backup")
		return view
	}
	if c.PrefersBackup {
		view.Advice = l.Say("repair.advice.backup")
		isUnsure := c.Later.ByClock || (c.Later.Total() == 0 && !c.LosesNoTrade)
		if isUnsure {
			view.Advice = l.Say("repair.advice.backup_unsure")
		}
	}
	view.Backup = &backupCard{
		Path:          c.Backup.Path,
		MadeAt:        c.Backup.MadeAt.UnixMilli(),
		IsRecommended: c.PrefersBackup,
		Loses:         laterTradeLines(l, c, desk.Repair.Report),
		AsksForKey:    c.Backup.Whole() && !desk.HasKey,
	}
	return view
}

// laterTradeLines list the trade that the backup would lose. They count in the repaired file, which may lack some of that itself.
func laterTradeLines(l *page.Language, c recovery.Comparison, report repair.Report) (lines []string) {
	later := c.Later
	if later == nil {
		return []string{l.Say("repair.later.unknown")}
	}
	for _, kind := range []struct {
		word   string
		count  int64
		tables []string
	}{
		{"repair.later.sales", later.Sales, []string{"till_journal", "orders"}},
		{"repair.later.orders", later.Orders, []string{"orders"}},
		{"repair.later.returns", later.Returns, []string{"till_journal"}},
		{"repair.later.postings", later.Postings, []string{"credit_entries"}},
		{"repair.later.tickets", later.Tickets, []string{"outbox"}},
	} {
		if kind.count == 0 {
			continue
		}
		line := l.Say(kind.word, "N", kind.count)
		if report.NewestLost || recovery.LacksRows(report, kind.tables...) {
			line = l.Say("repair.later.at_least", "What", line)
		}
		lines = append(lines, line)
	}
	switch {
	case c.LosesNoTrade:
		lines = append(lines, l.Say("repair.later.none"))
	case len(lines) == 0:
		lines = append(lines, l.Say("repair.later.unsure"))
	case later.ByClock:
		lines = append(lines, l.Say("repair.later.by_clock"))
	}
	return append(lines, l.Say("repair.later.changes"))
}
