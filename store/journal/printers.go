package journal

import (
	"slices"

	"comanda/store/db"
)

// Printer is the receipt printer of a till.
type Printer struct {
	Till      string // as till.TillName returns it
	Address   string // HOST:PORT, or the path of a USB printer
	Columns   int    // 32, 42 or 48
	Cuts      bool
	DrawerPin int // 2 or 5; 0 without a cash drawer
}

const sqlPrinters = `SELECT till, address, line_width, cuts, drawer_pin FROM till_printers ORDER BY till`

// TillPrinters lists the receipt printers by their tills' names.
func (tx *Tx) TillPrinters() ([]Printer, error) {
	return db.Collect(tx.sql, sqlPrinters, nil, func(scan func(...any) error, p *Printer) error {
		return scan(&p.Till, &p.Address, &p.Columns, &p.Cuts, &p.DrawerPin)
	})
}

const (
	sqlSetPrinter = `INSERT INTO till_printers (till, address, line_width, cuts, drawer_pin) VALUES ($1, $2, $3, $4, $5)
	ON CONFLICT (till) DO UPDATE SET address = excluded.address, line_width = excluded.line_width, cuts = excluded.cuts,
	drawer_pin = excluded.drawer_pin`
	sqlRemovePrinter = `DELETE FROM till_printers WHERE till = $1`
)

// SetTillPrinter gives a till a printer, or takes it away if the address is "". The caller has checked the address. What
// changes nothing is not logged.
func (tx *Tx) SetTillPrinter(p Printer, who string) error {
	all, err := tx.TillPrinters()
	if err != nil {
		return err
	}
	hasPrinter := slices.ContainsFunc(all, func(other Printer) bool { return other.Till == p.Till })
	switch {
	case p.Address == "" && hasPrinter:
		_, err = tx.sql.Exec(sqlRemovePrinter, p.Till)
		if err != nil {
			return err
		}
		return tx.Log(who, "printer removed", "", p.Till)
	case p.Address == "" || slices.Contains(all, p):
		return nil
	}
	_, err = tx.sql.Exec(sqlSetPrinter, p.Till, p.Address, p.Columns, p.Cuts, p.DrawerPin)
	if err != nil {
		return err
	}
	return tx.Log(who, "printer set", "", p.Till+": "+p.Address)
}
