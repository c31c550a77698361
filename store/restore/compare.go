package restore

import (
	"context"
	"database/sql"
	"fmt"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// comparison reads the replaced file beside the restored one, and collects what the former knew better.
type comparison struct {
	tx       *Tx          // of the restored file
	replaced replacedFile // it may be damaged
	found    []outbox.Difference

	knowsRuns bool // see checkHistory
	pauses    pauses
}

// comparisonPart compares one subject. A part that fails keeps what it has found, and the other parts go on.
type comparisonPart struct {
	name    string
	compare func(*comparison) error
}

var comparisonParts = []comparisonPart{
	{"earlier differences", (*comparison).inherit},
	{"orders", (*comparison).compareOrders},
	{"waiting orders", (*comparison).compareWaiting},
	{"refunds", (*comparison).compareRefunds},
	{"promised refunds", (*comparison).comparePromises},
	{"customers' accounts", (*comparison).compareAccounts},
	{"credit limits", (*comparison).compareLimits},
	{"tickets", (*comparison).tickets},
	{"pruned tickets", (*comparison).prunedTickets},
	{"runs", (*comparison).runs},
	{"reruns", (*comparison).reruns},
	{"history", (*comparison).checkHistory},
	{"pauses", (*comparison).readPauses},
	{"operator log", (*comparison).operatorLog},
	{"till", (*comparison).tillActs},
}

// KeepDifferences is backup.Above.KeepDifferences.
func KeepDifferences(ctx context.Context, outboxTx *outbox.Tx, replaced string) (result backup.Compared, err error) {
	c := comparison{tx: In(outboxTx)}
	unread := func(part string, err error) {
		result.NotCompared = append(result.NotCompared, fmt.Sprintf("%s (%v)", part, err))
		c.addKnown(outbox.OfUnread, part, "", outbox.KnownUnread{Error: err.Error()})
	}
	err = db.InspectRemains(ctx, replaced, func(conn *sql.Conn) error {
		c.replaced = replacedFile{ctx: ctx, conn: conn}
		for _, part := range comparisonParts {
			if err := part.compare(&c); err != nil {
				unread(part.name, err)
			}
		}
		return nil
	})
	if err != nil {
		unread("everything", err)
	}
	if ctx.Err() != nil {
		return result, ctx.Err()
	}
	result.KnowsRuns = c.knowsRuns
	if err := c.pauses.apply(outboxTx); err != nil {
		return result, err
	}
	c.countEquals()
	if err := outbox.AddDifferences(outboxTx, c.found); err != nil {
		return result, err
	}
	if err := shop.MeetDifferences(shop.In(outboxTx)); err != nil {
		return result, err
	}
	return result, holdTicketsAndRuns(outboxTx)
}

const sqlReplacedDifferences = `SELECT ` + outbox.DifferenceColumns + ` FROM comanda_differences
	WHERE kind <> '` + string(outbox.OfUnfinished) + `' OR NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = subject) ORDER BY id`

// inherit takes over the differences of an earlier restore that are still open.
func (c *comparison) inherit() error {
	return c.replaced.each(sqlReplacedDifferences, nil, func(scan func(...any) error) error {
		var d outbox.Difference
		if err := outbox.ScanDifference(scan, &d); err != nil {
			return err
		}
		c.found = append(c.found, d)
		return nil
	})
}
