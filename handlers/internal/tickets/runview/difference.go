package runview

import (
	"fmt"

	"comanda/store"
)

// outcomesThere words each store.RunDifference.Outcome.
var outcomesThere = map[string]string{
	"completed":   "had completed",
	"failed":      "had ended as failed",
	"rolled_back": "was rolled back",
	"cancelled":   "was cancelled",
	"begun":       "had started already",
	"rerun":       "had been added as a rerun already",
}

func differenceText(d store.RunDifference) string {
	return fmt.Sprintf("in the file that the restore replaced, run %d %s", d.RunID, outcomesThere[d.Outcome])
}
