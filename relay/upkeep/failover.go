package upkeep

import (
	"context"
	"log/slog"
	"time"

	"comanda/store"
	"comanda/store/wake"
)

// ResumeAfterFailovers lets an application's outbox go on by itself after a failover that has lost commits, until ctx ends.
func ResumeAfterFailovers(ctx context.Context, db *store.DB, log *slog.Logger) {
	db.Jobs().Run(ctx, wake.Job{Own: time.Second, Others: time.Second, AtClockChecks: true, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		accepted, err := store.AcceptFailoverWithoutShop(ctx, db)
		if err != nil { // the watchdog reports a database that can't be used
			return wake.In(time.Second)
		}
		if accepted {
			log.Warn("the failover has lost commits. comanda has accepted the loss and goes on: " +
				"have your application add its newest tickets again, then run `comanda restore --caught-up`")
		}
		return wake.Asleep()
	}})
}
