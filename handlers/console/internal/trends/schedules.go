package trends

import (
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// scheduleRow has its slots in Unix milliseconds. One that is missing is not above 0.
type scheduleRow struct {
	runs.Periodic
	Last, Next          int64
	TrendHref, LastHref string
}

func (c *Pages) readSchedules(tx *outbox.Tx) (rows []scheduleRow, err error) {
	schedules, err := runs.In(tx).Schedules()
	for _, s := range schedules {
		row := scheduleRow{Periodic: s.Periodic, TrendHref: page.TrendPath(s.Ticket)}
		last, key := s.LastSlot()
		if key != "" {
			row.Last = last.UnixMilli()
			row.LastHref = "/search?" + string(page.QueryWith("q", key))
		}
		next, _ := s.NextSlot(time.UnixMilli(max(tx.Now(), s.ServedAt))) // the relay reports a schedule that it can't read
		row.Next = next.UnixMilli()
		rows = append(rows, row)
	}
	return rows, err
}
