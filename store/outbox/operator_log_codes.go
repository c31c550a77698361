package outbox

import "strings"

// ActionCode says what a line of the operator log records. Rules read it, and never the line's wording. The codes are stored,
// so none is ever changed.
type ActionCode string

// The codes of lines for which no rule looks. An order may be called like a ticket or a customer, so the code tells what
// the subject is.
const (
	LogOther    ActionCode = ""
	LogOnOrder  ActionCode = "order"
	logOnTicket ActionCode = "ticket"
)

// The acts on a ticket.
const (
	LogRetried       ActionCode = "ticket.retried"
	LogDiscarded     ActionCode = "ticket.discarded"
	LogFailed        ActionCode = "ticket.failed"
	LogHappened      ActionCode = "ticket.happened"
	LogDidNotHappen  ActionCode = "ticket.did_not_happen"
	LogDoneByHand    ActionCode = "ticket.done_by_hand"
	LogPaidOtherwise ActionCode = "ticket.paid_otherwise"
	LogClosedAgain   ActionCode = "ticket.closed_again"
	LogUndone        ActionCode = "ticket.undone"
	LogResent        ActionCode = "ticket.resent"
)

// The acts on a run. Their subject is "run 12".
const (
	LogRunCancelled ActionCode = "run.cancelled"
	LogRunContinued ActionCode = "run.continued"
	LogRunDismissed ActionCode = "run.dismissed"
	LogRunEnded     ActionCode = "run.ended"
	LogRunRefreshed ActionCode = "run.refreshed"
	LogRunSupplied  ActionCode = "run.supplied"  // its detail is the step
	LogRunSignalled ActionCode = "run.signalled" // its detail is the signal

	LogSignalRepeated ActionCode = "signal.repeated" // its subject is the ticket of an operator's signal, and its detail the repeat's key
)

// The other lines that the store reads.
const (
	LogSettingsMissing   ActionCode = "settings.missing"
	LogSettingsComplete  ActionCode = "settings.complete"
	LogTookOver          ActionCode = "copy.took_over"
	LogShopNamed         ActionCode = "shop.named"
	LogSenderNamed       ActionCode = "source.named"
	LogMadeLab           ActionCode = "lab.made"
	LogOrderLost         ActionCode = "repair.order_lost"        // its subject is the order
	LogOrdersUnnamed     ActionCode = "repair.orders_unnamed"    // see NoteUnnamedOrders
	LogLoginLost         ActionCode = "repair.login_lost"        // its subject is the user or the token
	LogOrderOfInterim    ActionCode = "restore.order_of_interim" // its subject is the order
	LogEnteredAgain      ActionCode = "restore.entered_again"    // its subject is the order, or the entry of an account
	LogTargetReal        ActionCode = "target.real"
	LogTargetLocal       ActionCode = "target.local"
	LogTargetRemoved     ActionCode = "target.removed"
	LogTargetOrdered     ActionCode = "target.ordered"
	LogTargetUnordered   ActionCode = "target.unordered"
	LogTargetAtLeastOnce ActionCode = "target.at_least_once"
	LogTargetExactlyOnce ActionCode = "target.exactly_once"
	LogCreditSet         ActionCode = "credit.set"
	LogCustomerForgotten ActionCode = "customer.forgotten"
	LogArticleSet        ActionCode = "article.set"
	LogArticlesImported  ActionCode = "article.imported"
	LogRepriced          ActionCode = "article.repriced" // its subject has the id of the act
	LogTaxRateSet        ActionCode = "article.tax_rate_set"
	LogLineMatched       ActionCode = "article.line_matched" // its subject is the line's SKU, and its detail the article's code
	LogLineNoStock       ActionCode = "article.line_no_stock"
	LogSetUpBegun        ActionCode = "set_up.begun"     // way, currency
	LogStepDismissed     ActionCode = "set_up.dismissed" // its detail is the step

	LogRefundsConfirmed ActionCode = "paid_refunds.confirmed" // rule
	LogRefundsLapsed    ActionCode = "paid_refunds.lapsed"    // rule
)

// actions are the words of those codes. Audit trails hash them.
var actions = map[ActionCode]string{
	LogRetried:           "ticket retried",
	LogDiscarded:         "ticket discarded",
	LogFailed:            "ticket failed at the target",
	LogHappened:          "ticket resolved: it happened",
	LogDidNotHappen:      "ticket resolved: it did not happen",
	LogDoneByHand:        "ticket resolved: done by hand",
	LogPaidOtherwise:     "ticket resolved: paid another way",
	LogClosedAgain:       "ticket closed as before the restore",
	LogUndone:            "ticket act undone",
	LogResent:            "ticket sent again",
	LogRunCancelled:      "run cancelled",
	LogRunContinued:      "run continued",
	LogRunDismissed:      "run dismissed",
	LogRunEnded:          "run ended",
	LogRunRefreshed:      "run took new expressions",
	LogRunSupplied:       "run got a result",
	LogRunSignalled:      "run got a signal",
	LogSignalRepeated:    "signal repeated",
	LogSettingsMissing:   "settings missing",
	LogSettingsComplete:  "settings complete",
	LogTookOver:          "copy took over",
	LogShopNamed:         "shop named",
	LogSenderNamed:       "first source named",
	LogMadeLab:           "database is for trials",
	LogOrderLost:         "repair lost the order",
	LogOrdersUnnamed:     "orders lost without a trace",
	LogLoginLost:         LoginLost,
	LogOrderOfInterim:    "order of the interim shop",
	LogEnteredAgain:      "money entered again",
	LogTargetReal:        "target is real",
	LogTargetLocal:       "target is local",
	LogTargetRemoved:     "target removed",
	LogTargetOrdered:     "target is ordered",
	LogTargetUnordered:   "target is no longer ordered",
	LogTargetAtLeastOnce: "target is at-least-once",
	LogTargetExactlyOnce: "target is exactly-once",
	LogCreditSet:         "credit set",
	LogCustomerForgotten: "customer forgotten",
	LogArticleSet:        "article set",
	LogArticlesImported:  "articles import",
	LogRepriced:          "prices changed",
	LogTaxRateSet:        "tax rate set",
	LogLineMatched:       "line matched",
	LogLineNoStock:       "line without stock",
	LogSetUpBegun:        "set-up begun",
	LogStepDismissed:     "set-up step dismissed",
	LogRefundsConfirmed:  "refunds of paid orders confirmed",
	LogRefundsLapsed:     "confirmation of refunds lapsed",
}

// RestoreWho is the author of the lines by which a restore carries an act over.
const RestoreWho = "restore"

// codeOfPlain is the code of a line that came without one. The first word of an action names the kind of its subject, and
// forgetting a customer must find the lines about their orders and tickets.
func codeOfPlain(action string) ActionCode {
	if action == "credit set" { // its subject is a customer, whom forget must find
		return LogCreditSet
	}
	switch {
	case strings.HasPrefix(action, "order "):
		return LogOnOrder
	case strings.HasPrefix(action, "ticket "):
		return logOnTicket
	}
	return LogOther
}

// Conditions on a row of operator_log.
const (
	IsOnOrder  = `act = '` + string(LogOnOrder) + `'`
	IsOnTicket = `substr(act, 1, 6) = '` + string(logOnTicket) + `'`
	// IsJudgement selects the acts by which a person has stated a ticket's outcome, or has taken the risk of a second effect.
	IsJudgement = `(confirmed = 1 OR act IN ('` + string(LogHappened) + `', '` + string(LogDidNotHappen) + `', '` + string(LogDoneByHand) + `', '` + string(LogPaidOtherwise) + `'))`
)
