package cli

import (
	"strings"

	"comanda/store/outbox"
)

// pauses names the operators' pauses of the restored file, or is "". The restore has succeeded by now, so a failure only leaves
// the line out.
func (c *restoreCmd) pauses(s *session) string {
	var paused []string
	_ = s.view(c.DB, "", func(tx *outbox.Tx) error {
		isPaused, err := tx.Paused()
		if err != nil {
			return err
		}
		if isPaused && tx.Grounded() == "" {
			paused = append(paused, "the relay")
		}
		targets, err := tx.Targets()
		for _, t := range targets {
			if t.Paused != nil && *t.Paused == "operator" {
				paused = append(paused, t.Name)
			}
		}
		return err
	})
	if len(paused) == 0 {
		return ""
	}
	return "a restore lifts no pause, so these are paused until you resume them: " + strings.Join(paused, ", ")
}
