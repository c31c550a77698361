package cli

import (
	"comanda/store"
	"comanda/store/outbox"
)

// list is a command's listing of rows.
type list[T any] struct {
	read func(*outbox.Tx) ([]T, error)
	none string   // said when there is nothing to list
	head []string // the columns
	row  func(T) []string
}

// print reads the file and prints a table, or the same as JSON.
func (l list[T]) print(s *session, file string, asJSON bool) error {
	var all []T
	err := s.view(file, "", func(tx *outbox.Tx) (err error) {
		all, err = l.read(tx)
		return err
	})
	switch {
	case err != nil:
		return err
	case asJSON:
		return s.json(all)
	case len(all) == 0:
		s.printf("%s\n", l.none)
		return nil
	}
	return s.table(func(row func(...string)) {
		row(l.head...)
		for _, one := range all {
			row(l.row(one)...)
		}
	})
}

// page is how many rows one read of the file brings.
const page = 500

// eachRow reads a whole list, each page in a transaction of its own.
func eachRow[T any](s *session, db *store.DB, do func(T) error, next func(tx *outbox.Tx, last T) ([]T, error)) error {
	var last T
	for {
		var some []T
		err := db.View(s.ctx, func(tx *outbox.Tx) (err error) {
			some, err = next(tx, last)
			return err
		})
		if err != nil || len(some) == 0 {
			return err
		}
		for _, last = range some {
			if err := do(last); err != nil {
				return err
			}
		}
	}
}
