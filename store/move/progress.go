package move

import (
	"context"
	"slices"

	"comanda/store/db"
)

// The states of a side.
const (
	open    = ""
	leaving = "leaving"
	left    = "left"
	filling = "filling"
	givenUp = "given up" // an emptied target, which any move may take
)

// progress is the one row of move_progress. The zero value stands for an open side, which has no such table.
type progress struct {
	state  string
	id     string // of the move, on both sides
	other  string // the other side's name
	born   int64  // when the source was made, since two machines may have the same path
	copied int64  // rows in the target
}

// sentence is the reason with which a closed side is refused.
func (p progress) sentence() string {
	const advice = ". Run the same `comanda move` again to finish, or add --give-up"
	switch p.state {
	case leaving:
		return "the database is moving to " + p.other + advice
	case left:
		return "the database has moved to " + p.other + ". Give that as --db"
	case filling:
		return "the move from " + p.other + " is not finished" + advice
	}
	return "the move from " + p.other + " was given up. Give that as --db, or move again"
}

func (s *side) readProgress(ctx context.Context) (p progress, err error) {
	names, err := s.tableNames(ctx)
	if slices.Contains(names, "move_progress") {
		err = s.scan(ctx, `SELECT state, id, other, born, copied FROM move_progress`, &p.state, &p.id, &p.other, &p.born, &p.copied)
	}
	return p, err
}

// step runs fn and writes the next progress in one transaction, unless another move has changed the progress.
func (s *side) step(ctx context.Context, next progress, fn func() error) error {
	err := s.locked(ctx, func() error {
		switch now, err := s.readProgress(ctx); {
		case err != nil:
			return err
		case now != s.progress:
			return db.Refuse("another `comanda move` works on %s: let it end", s.name)
		}
		if err := s.fence(ctx, next.state != open); err != nil {
			return err
		}
		if err := fn(); err != nil {
			return err
		}
		return s.writeProgress(ctx, next)
	})
	if err == nil {
		s.progress = next
	}
	return err
}

const (
	sqlClose    = `CREATE TABLE move_progress (state text, id text, other text, born bigint, copied bigint, sentence text); INSERT INTO move_progress DEFAULT VALUES`
	sqlProgress = `UPDATE move_progress SET state = $1, id = $2, other = $3, born = $4, copied = $5, sentence = $6`
)

func (s *side) writeProgress(ctx context.Context, p progress) error {
	if p.state == open {
		return s.exec(ctx, `DROP TABLE move_progress`)
	}
	if s.progress.state == open {
		if err := s.exec(ctx, sqlClose); err != nil {
			return err
		}
	}
	return s.exec(ctx, sqlProgress, p.state, p.id, p.other, p.born, p.copied, p.sentence())
}

// closed refuses a side that belongs to another move.
func (s *side) closed() error {
	return db.Refuse("%s is closed: %s", s.name, s.progress.sentence())
}
