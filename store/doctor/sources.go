package doctor

import (
	"context"
	"time"
)

// checkSources has a line for each source whose list a server reads.
func checkSources(ctx context.Context, db *DB) (all []Check) {
	err := db.View(ctx, func(tx *Tx) error {
		sources, err := tx.shop.Sources()
		all = nil
		for _, s := range sources {
			if !s.Served(tx.Now()) || (s.PulledAt == 0 && s.PullError == "") {
				continue
			}
			c := Check{Code: "source_list", Of: s.Name, Name: "list of the source " + s.Name, Level: LevelOK, Answer: "read at " + time.UnixMilli(s.PulledAt).UTC().Format(time.RFC3339)}
			if s.PullError != "" {
				c.Level, c.Answer = LevelWarning, s.PullError
			}
			if s.ListDenied != "" { // no warning by itself, since a shop may have no use for that list
				c.Detail = "refunds or disputes are not read: " + s.ListDenied
			}
			if troubles := s.Problems(); len(troubles) > 0 {
				c.Level, c.Detail = LevelWarning, troubles[0].String()
			}
			all = append(all, c)
		}
		return err
	})
	if err != nil {
		return []Check{{Code: "sources", Name: "sources", Level: LevelWrong, Answer: "can't be read: " + err.Error()}}
	}
	return all
}
