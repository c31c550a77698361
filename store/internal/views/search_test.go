package views

import (
	"fmt"
	"testing"
)

func TestRareNameIsFoundBehindCommonOnes(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	mustExec(t, raw(t, db.Path()), fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		INSERT INTO customers SELECT '' || i, 'Ana', '' || i, 'ana', 'book' FROM n UNION ALL SELECT 'Z', 'Ruiz', 'z', 'ruiz', 'book'`, mostNamesRead))
	noError(t, db.View(t.Context(), func(tx *Tx) error {
		fits, err := tx.namesWith([]string{"ana", "ruiz"})
		if len(fits) != mostNamesRead+1 || len(fits["Z"]) != 1 {
			t.Errorf("%d names, the last with %v", len(fits), fits["Z"])
		}
		return err
	}))
}
