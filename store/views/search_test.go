package views

import (
	"fmt"
	"testing"
)

func TestRareNameIsFoundBehindCommonOnes(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	mustExec(t, raw(t, db.Path()), fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		INSERT INTO customers (customer_id, name, id_fold, name_fold, mode) SELECT '' || i, 'Ana', '' || i, 'ana', 'book' FROM n UNION ALL SELECT 'Z', 'Ruiz', 'z', 'ruiz', 'book'`, mostNamesRead))
	noError(t, db.View(t.Context(), func(tx *Tx) error {
		fits, err := tx.namesWith([]string{"ana", "ruiz"})
		if len(fits) != mostNamesRead+1 || len(fits["Z"]) != 1 {
			t.Errorf("%d names, the last with %v", len(fits), fits["Z"])
		}
		return err
	}))
}

// Each word finds its own customers, whether they are indexed or not.
func TestNamesAreFoundInTheIndex(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	for id, name := range map[string]string{"1": "Ana Ruiz-Paz", "2": "Mariana Sol", "3": "Bodega 007"} {
		update(t, db, func(tx *Tx) error { return tx.shop.NameCustomer(id, name, "test") })
	}
	for range 2 {
		fits := view(t, db, func(tx *Tx) (map[string][]string, error) { return tx.namesWith([]string{"ana", "ruiz/p", "So", "7"}) })
		if got := fmt.Sprint(fits); got != "map[1:[ana ruiz/p] 2:[So] 3:[7]]" {
			t.Errorf("found %s", got)
		}
		noError(t, db.Index(t.Context(), 1, nil))
	}
}
