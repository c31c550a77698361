package ticketact

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// OvertakenWarning precedes the ListRuns of the runs that an act lets go on, although their customers may have tried again.
const OvertakenWarning = "WARNING: the aggregates of these runs have later runs, so cancel each whose customer has tried again: "

// UnreadRows says why a refresh, a retry or a rerun holds a run back.
const UnreadRows = "the application's table may have an unread row with a later run: " +
	"let comanda run until `comanda app-db status` shows no unread rows, and repeat this"

// LeftOutText tells of the overtaken runs that an act by filter leaves out.
func LeftOutText(n int, list string) string {
	runs := fmt.Sprintf("%d runs left out, since their aggregates have later runs", n)
	if n == 1 {
		runs = "1 run left out, since its aggregate has a later run"
	}
	return runs + ": cancel those whose customer has tried again, and include the others with --ignore-later-runs: " + list
}

// CountRuns counts the distinct ids.
func CountRuns(ids []int64) int { return len(slices.Compact(slices.Sorted(slices.Values(ids)))) }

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
