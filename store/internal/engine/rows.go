package engine

import "strconv"

// Collect returns the rows of the answer as scanned by row.
func Collect[T any](tx *Tx, text string, args []any, row func(scan func(...any) error, into *T) error) ([]T, error) {
	all := []T{}
	err := tx.Each(text, args, func(scan func(...any) error) error {
		var one T
		if err := row(scan, &one); err != nil {
			return err
		}
		all = append(all, one)
		return nil
	})
	return all, err
}

// First returns the first row of the answer, if there is one.
func First[T any](tx *Tx, text string, args []any, row func(scan func(...any) error, into *T) error) (T, bool, error) {
	all, err := Collect(tx, text, args, row)
	if err != nil || len(all) == 0 {
		var none T
		return none, false, err
	}
	return all[0], true, nil
}

// ScanID reads a row that is one integer.
func ScanID(scan func(...any) error, id *int64) error { return scan(id) }

// ScanText reads a row that is one text.
func ScanText(scan func(...any) error, text *string) error { return scan(text) }

// IDList is ids as a JSON array, for json_each.
func IDList(ids []int64) string {
	b := []byte{'['}
	for i, id := range ids {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendInt(b, id, 10)
	}
	return string(append(b, ']'))
}

// ExecAll runs statements that share their arguments.
func (tx *Tx) ExecAll(texts []string, args ...any) error {
	for _, text := range texts {
		if err := tx.Do(text, args...); err != nil {
			return err
		}
	}
	return nil
}

// Seq hands out the next number of the one sequence over all tables.
func (tx *Tx) Seq() (int64, error) { return tx.Seqs(1) }
