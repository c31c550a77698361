package store

import "comanda/store/internal/outbox"

// Why a ticket stands as it does. These types of package outbox are documented there.
type (
	Why         = outbox.Why
	TicketCause = outbox.Cause
	CauseCode   = outbox.CauseCode
	Args        = outbox.Args
)

// The causes of tickets. Package outbox lists the arguments of each.
const (
	CauseOther         = outbox.CauseOther
	CauseAfterTicket   = outbox.CauseAfterTicket
	CauseCrashes       = outbox.CauseCrashes
	CauseWriteRefused  = outbox.CauseWriteRefused
	CauseImpossible    = outbox.CauseImpossible
	CauseDiscarded     = outbox.CauseDiscarded
	CauseGivenUp       = outbox.CauseGivenUp
	CauseDidNotHappen  = outbox.CauseDidNotHappen
	CauseDiscardUndone = outbox.CauseDiscardUndone
	CauseFailedLater   = outbox.CauseFailedLater
	CausePerhapsTwice  = outbox.CausePerhapsTwice
	CausePaidBothWays  = outbox.CausePaidBothWays
	CauseReplaced      = outbox.CauseReplaced
	CauseCancelled     = outbox.CauseCancelled
	CauseUndone        = outbox.CauseUndone
	CauseWithdrawn     = outbox.CauseWithdrawn
	CauseLineRejected  = outbox.CauseLineRejected
	CauseClosedBefore  = outbox.CauseClosedBefore
	CauseQuestion      = outbox.CauseQuestion
	CauseRunHolds      = outbox.CauseRunHolds
	CauseOutsideWindow = outbox.CauseOutsideWindow
	CauseRunRolledBack = outbox.CauseRunRolledBack
	CauseOptionalStep  = outbox.CauseOptionalStep
	CauseRunInDoubt    = outbox.CauseRunInDoubt
	CauseNoRun         = outbox.CauseNoRun
	CauseUntaken       = outbox.CauseUntaken
	CauseAwaitsOther   = outbox.CauseAwaitsOther
	CauseNotOwed       = outbox.CauseNotOwed
	CausePaidAlready   = outbox.CausePaidAlready
	CauseUnreadable    = outbox.CauseUnreadable
	CauseNoOrder       = outbox.CauseNoOrder
	CauseAtTill        = outbox.CauseAtTill
	CauseBadAmount     = outbox.CauseBadAmount
	CauseOtherPayment  = outbox.CauseOtherPayment
	CauseGoodsStopped  = outbox.CauseGoodsStopped
	CauseAwaitsCatchUp = outbox.CauseAwaitsCatchUp
	CausePartAfterGap  = outbox.CausePartAfterGap
	CauseAfterRepair   = outbox.CauseAfterRepair
	CauseDiffers       = outbox.CauseDiffers
	CauseOfInterim     = outbox.CauseOfInterim
	CauseUndated       = outbox.CauseUndated
	CauseRowLost       = outbox.CauseRowLost
	CauseShopRestocked = outbox.CauseShopRestocked
	CauseNoRecord      = outbox.CauseNoRecord
	CauseNoRelease     = outbox.CauseNoRelease
	CauseOverLimit     = outbox.CauseOverLimit
	CauseNoGateway     = outbox.CauseNoGateway
	CausePerhapsSent   = outbox.CausePerhapsSent
	CauseStillPending  = outbox.CauseStillPending
	CauseUnknown       = outbox.CauseUnknown
	CauseMadeBefore    = outbox.CauseMadeBefore
	CauseGarbledList   = outbox.CauseGarbledList
	CauseNoPlace       = outbox.CauseNoPlace
	CauseRefusedAlone  = outbox.CauseRefusedAlone
	CauseFailed        = outbox.CauseFailed
	CauseRetriesSpent  = outbox.CauseRetriesSpent
	CauseNeverArrives  = outbox.CauseNeverArrives
	CauseAnswered      = outbox.CauseAnswered
	CauseUnanswered    = outbox.CauseUnanswered
	CauseLookup        = outbox.CauseLookup
	CauseWaits         = outbox.CauseWaits
	CauseEffectFailed  = outbox.CauseEffectFailed
	ArgSays            = outbox.ArgSays
	LogOnOrder         = outbox.LogOnOrder
	LogCreditSet       = outbox.LogCreditSet
	LogLineMatched     = outbox.LogLineMatched
	LogLineNoStock     = outbox.LogLineNoStock
	LogArticleSet      = outbox.LogArticleSet
	ArgPromoted        = outbox.ArgPromoted
	ArgPerhapsSent     = outbox.ArgPerhapsSent
	ArgOvertaken       = outbox.ArgOvertaken
	ArgTooLate         = outbox.ArgTooLate
)

// NewWhy is a ticket's detail with the code of its cause. args are names and values in turn.
func NewWhy(detail string, code CauseCode, args ...string) Why {
	return outbox.NewWhy(detail, code, args...)
}

// NewArgs takes names and values in turn, and leaves empty values out.
func NewArgs(namesAndValues ...string) Args { return outbox.NewArgs(namesAndValues...) }

// NewCause is the cause of NewWhy alone.
func NewCause(code CauseCode, args ...string) TicketCause { return outbox.NewCause(code, args...) }

// Says makes the arguments from which a page words the detail of a line of the operator log.
func Says(sentence string, args ...string) Args { return outbox.Says(sentence, args...) }
