package doctor

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"comanda/schema"
	"comanda/store/db"
)

const sqlSchema = `SELECT name, sql FROM sqlite_schema WHERE sql IS NOT NULL`

// checkSchema compares the file's tables, indexes, views and triggers with those of the embedded steps. Additional objects
// are allowed; missing or changed ones are wrong.
func checkSchema(ctx context.Context, database *DB) []Check {
	want, err := schemaOfSteps()
	if err != nil {
		return []Check{{Code: "schema", Name: "schema", SQL: sqlSchema, Level: LevelWrong, Answer: err.Error()}}
	}
	return []Check{database.ask(ctx, "schema", "schema", sqlSchema, func(a db.Answer, c *Check) {
		have := map[string]string{}
		for _, row := range a.Rows {
			have[fmt.Sprint(row[0])] = fmt.Sprint(row[1])
		}
		var wrong []string
		for _, o := range want {
			if !db.SameSQL(have[o.Name], o.SQL) {
				wrong = append(wrong, o.Name)
			}
		}
		c.Answer = fmt.Sprintf("%d objects as they should be", len(want)-len(wrong))
		if len(wrong) > 0 {
			c.Level, c.Detail = LevelWrong, "missing or changed by hand: "+strings.Join(wrong, ", ")
		}
	})}
}

// schemaOfSteps is worked out once, since building the schema takes longer than all other checks of a small file.
var schemaOfSteps = sync.OnceValues(func() ([]db.Object, error) {
	steps, err := schema.Steps()
	if err != nil {
		return nil, err
	}
	return db.SchemaOf(context.Background(), steps)
})
