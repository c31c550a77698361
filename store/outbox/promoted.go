package outbox

import "strings"

// A failover has the consequences of a restore, and must not be called one. The sentences about a restore are released, and
// audit trails hash them, so a failover gets sentences of its own, and their causes get ArgPromoted.

// ArgPromoted is "yes" among the arguments of a cause whose gap began with a failover.
const ArgPromoted = "promoted"

const (
	failedOver          = "the database has failed over"
	perhapsSentPromoted = failedOver + ", and the former primary may have sent this since, also under a later key: ask the target whether it happened"

	// For statements that word a presumed send by the latest epoch.
	wasPromoted   = `(SELECT promoted FROM epochs ORDER BY id DESC LIMIT 1) = 1`
	gapSentence   = `(CASE WHEN ` + wasPromoted + ` THEN '` + perhapsSentPromoted + `' ELSE '` + PerhapsSent + `' END)`
	promotedCause = `CASE WHEN ` + wasPromoted + ` THEN '` + string(CausePerhapsSent) + `' ELSE '' END`
	promotedArgs  = `CASE WHEN ` + wasPromoted + ` THEN '{"` + ArgPromoted + `":"yes"}' ELSE '' END`
)

var failoverWords = strings.NewReplacer(
	PerhapsSent, perhapsSentPromoted,
	"this file was restored or copied", failedOver,
	"this file was restored", failedOver,
	"since the backup", "before the failover",
)

// WordedFor returns a reason that speaks of a restore, or its counterpart if the gap began with a failover.
func WordedFor(promoted bool, why Reason) Reason {
	if !promoted {
		return why
	}
	why.Detail = failoverWords.Replace(why.Detail)
	why.Cause.Args = why.Cause.Args.With(ArgPromoted, "yes")
	return why
}
