package postgres

import (
	"context"
	"errors"
	"fmt"
)

// ErrClosedByMove says that the shop has left a file or database, or has not yet arrived in it.
var ErrClosedByMove = errors.New("closed by `comanda move`")

// ClosedByMove reports whether package move has negated the version. Every transaction reads that, so it also stops
// processes that run already.
func (v Versions) ClosedByMove() bool { return v.Newest < 0 }

// WhyClosed reads the rest of ErrClosedByMove's sentence, in both databases. Only a closed one has this table.
const WhyClosed = `SELECT sentence FROM move_progress`

// RefuseClosed is the refusal of a closed file or database.
func RefuseClosed(name, why string) error { return refuse("%s was %w: %s", name, ErrClosedByMove, why) }

func (s *Server) refuseClosed(ctx context.Context, c *Conn) error {
	r, err := c.one(ctx, WhyClosed)
	if err != nil {
		return fmt.Errorf("read the state of the move: %w", err)
	}
	return RefuseClosed(s.String(), r.text(0))
}
