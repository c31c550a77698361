package shop

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
)

// wallBoot stands for the boot on a machine without a boot clock, where only the wall clock can measure a duration.
const wallBoot = "wall"

// uptime is that of the transaction's frozen Now, since every run of an optimistic transaction must write the same rows.
func (tx *Tx) uptime() book.Uptime {
	boot, offset := tx.sql.ClockOffset()
	if boot == "" {
		return book.Uptime{Boot: wallBoot, MS: tx.Now()}
	}
	return book.Uptime{Boot: boot, MS: tx.Now() - offset}
}

// formatUptime writes the milliseconds, a space and the boot; or "" for no reading.
func formatUptime(u book.Uptime) string {
	if u.Boot == "" {
		return ""
	}
	return Digits(u.MS) + " " + u.Boot
}

// parseUptime takes an unreadable text for no reading.
func parseUptime(text string) book.Uptime {
	digits, boot, _ := strings.Cut(text, " ")
	ms, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return book.Uptime{}
	}
	return book.Uptime{Boot: boot, MS: ms}
}

const vendorDateColumns = `order_id, effect_key, kind, boot, boot_ms, clock, vendor_at, latency_ms, receipt`

// A newer date replaces an older one of its kind, so days of retries add no rows.
const sqlPutVendorDates = `INSERT INTO vendor_dates (` + vendorDateColumns + `) SELECT value ->> 0, value ->> 1, value ->> 2, value ->> 3,
	CAST(value ->> 4 AS BIGINT), value ->> 5, CAST(value ->> 6 AS BIGINT), CAST(value ->> 7 AS BIGINT), value ->> 8` + db.InRows + `
	ON CONFLICT (order_id, effect_key, kind, boot) DO UPDATE SET boot_ms = excluded.boot_ms, clock = excluded.clock,
	vendor_at = excluded.vendor_at, latency_ms = excluded.latency_ms, receipt = excluded.receipt`

// NoteVendorDates keeps the dates from vendors' responses to requests about refunds, by order. A return has at most one of each
// kind among them. A date without Known is known now.
func (tx *Tx) NoteVendorDates(byOrder map[string][]book.VendorDate) error {
	var rows [][]string
	for _, orderID := range slices.Sorted(maps.Keys(byOrder)) {
		for _, d := range byOrder[orderID] {
			if d.Known.Boot == "" {
				d.Known = tx.uptime()
			}
			tx.touch(orderID) // it may raise or end a warning
			rows = append(rows, []string{orderID, d.Return, string(d.Kind), d.Known.Boot, Digits(d.Known.MS), string(d.Clock), Digits(d.Date),
				Digits(d.Latency), d.Receipt})
		}
	}
	return tx.insertRows(sqlPutVendorDates, rows)
}

// By the primary key.
const sqlBookDates = `SELECT ` + vendorDateColumns + ` FROM vendor_dates WHERE order_id` + InTexts + ` ORDER BY order_id, effect_key, kind, boot`

func (tx *Tx) readVendorDates(all map[string]*OrderBook, args []any) error {
	return tx.sql.Each(sqlBookDates, args, func(scan func(...any) error) error {
		var d book.VendorDate
		var orderID string
		err := scan(&orderID, &d.Return, (*string)(&d.Kind), &d.Known.Boot, &d.Known.MS, (*string)(&d.Clock), &d.Date, &d.Latency, &d.Receipt)
		if err != nil {
			return err
		}
		b := all[orderID]
		if b != nil && b.hasReturns { // as when its book is read alone
			b.Rows.Dates = append(b.Rows.Dates, d)
		}
		return nil
	})
}
