package postgres

import (
	"context"
	"strings"
)

// Timeline is the value of the schema's function timeline, such as "00000002 synchronous" or "00000001 alone".
type Timeline string

// PromotedSince reports whether a standby has taken over since an earlier reading.
func (t Timeline) PromotedSince(earlier Timeline) bool {
	number, _, _ := strings.Cut(string(earlier), " ")
	return !strings.HasPrefix(string(t), number)
}

// Alone reports whether commits waited for no standby.
func (t Timeline) Alone() bool { return strings.HasSuffix(string(t), " alone") }

// FollowTimeline records the server's timeline in the open transaction. It reports whether this is the first write since
// the promotion of a standby for which commits did not wait. Only the processes that made the lost commits can count them,
// and those may be late or gone.
func (w *Writer) FollowTimeline(ctx context.Context) (mayLackCommits bool, err error) {
	if w.recorded == w.Timeline {
		return false, nil
	}
	r, err := w.one(ctx, `UPDATE server_state SET timeline = $1 WHERE id = 1 RETURNING origin = tables_origin()`, w.Timeline)
	promoted := w.Timeline.PromotedSince(w.recorded) && r.number(0) == 1 // a loaded dump gets its own epoch
	if promoted && !w.recorded.Alone() {
		w.server.config.Log.Warn("a standby has taken over, and is trusted to have been synchronous. If it was not, refunds can go out twice: stop comanda and run `comanda restore --adopt`")
	}
	return promoted && w.recorded.Alone(), err
}
