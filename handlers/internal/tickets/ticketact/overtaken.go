package ticketact

import (
	"slices"
	"strconv"
	"strings"
)

// OvertakenWarning precedes the ListRuns of the runs that an act lets go on, although their customers may have tried again.
const OvertakenWarning = "WARNING: the aggregates of these runs have later runs, so cancel each whose customer has tried again: "

// ListRuns writes the first distinct ids other than 0, as `comanda runs cancel` takes them.
func ListRuns(ids []int64) string {
	const most = 100
	var listed []string
	for _, id := range ids {
		text := strconv.FormatInt(id, 10)
		if id == 0 || slices.Contains(listed, text) {
			continue
		}
		if len(listed) == most {
			return strings.Join(listed, " ") + " …"
		}
		listed = append(listed, text)
	}
	return strings.Join(listed, " ")
}
