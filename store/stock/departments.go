package stock

import (
	"slices"

	"comanda/schema/fold"
	"comanda/store/db"
)

// By articles_by_department, with one seek for each department.
const sqlDepartments = `WITH RECURSIVE found (department, n) AS (SELECT CAST('' AS TEXT) /*SQLite*/ /*PostgreSQL COLLATE "C"*/, 0
	UNION ALL SELECT (SELECT a.department FROM articles AS a WHERE a.archived = 0 AND a.department <> '' AND a.department > found.department ORDER BY a.department LIMIT 1), n + 1
	FROM found WHERE department IS NOT NULL AND n < 200)
	SELECT department FROM found WHERE department <> '' ORDER BY n`

// Departments lists the departments of the articles for sale, in the order of their bytes. It ends after 200.
func (tx *Tx) Departments() ([]string, error) {
	return db.Collect(tx.sql, sqlDepartments, nil, db.ScanText)
}

// spellDepartment gives an article that enters a department the spelling that is in use, so that "bebidas" joins "Bebidas".
func (tx *Tx) spellDepartment(c *ArticleChange) error {
	stays := c.Was != nil && fold.Name(c.Was.Department) == fold.Name(c.Department) // then a new spelling is meant
	if c.Department == "" || stays {
		return nil
	}
	known, err := tx.Departments()
	if err != nil {
		return err
	}
	if slices.Contains(known, c.Department) {
		return nil
	}
	for _, department := range known {
		if fold.Name(department) == fold.Name(c.Department) {
			c.Department = department
			break
		}
	}
	return nil
}
