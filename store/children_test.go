package store

import (
	"bufio"
	"context"
	"fmt"
	"io"

	"comanda/store/db"
)

// childOpen opens, looks at and closes the file that each line names.
func childOpen(_ []string, in *bufio.Scanner, out io.Writer) error {
	fmt.Fprintln(out, "ready")
	for in.Scan() {
		db, err := Open(context.Background(), in.Text(), db.Options{Readers: 1})
		if err != nil {
			return err
		}
		a, err := db.Query(context.Background(), `SELECT count(*) FROM schema_steps`)
		if err != nil {
			return err
		}
		fmt.Fprintln(out, "steps", a.Rows[0][0])
		if err := db.Close(); err != nil {
			return err
		}
	}
	return nil
}
