package postgres

import (
	"context"
	"sync/atomic"
)

// A session keeps a statement's plan until one of its tables is analysed or vacuumed, which may be never. On a nearly
// empty table any index seems as good as the right one. The planner sees a table's present size even without statistics,
// so every session drops its plans once a table has doubled.

// smallTableBytes is the size up to which no plan can be bad enough to be made anew.
const smallTableBytes = 32 << 10

// plans tells a process's sessions when their plans are outdated. Only the heartbeat writes it.
type plans struct {
	generation atomic.Int64
	sizes      map[int64]int64 // by oid: the least size of each table in this generation
	commit     int64           // the newest when the sizes were last read
}

const (
	// A size can't be read while its table is locked, and the heartbeat must not wait for that.
	sqlWaitForNoTable = `SELECT set_config('lock_timeout', '1ms', true)`
	// pg_depend finds the tables of a schema by an index, which pg_class lacks.
	sqlTableSizes = `SELECT c.oid::bigint, coalesce(pg_relation_size(c.oid), 0) FROM pg_depend AS d JOIN pg_class AS c ON c.oid = d.objid
	WHERE d.refclassid = 'pg_namespace'::regclass AND d.refobjid = (SELECT relnamespace FROM pg_class WHERE oid = 'writer'::regclass)
	AND d.classid = 'pg_class'::regclass AND c.relkind = 'r'`
)

// watchSizes reads the sizes of the tables, unless the database is idle.
func (s *Server) watchSizes(ctx context.Context, newestCommit int64) {
	if newestCommit == s.plans.commit {
		return
	}
	all, err := s.aside.Send(ctx, Statement{Text: sqlWaitForNoTable}, Statement{Text: sqlTableSizes})
	if err != nil {
		return // the next heartbeat tries again
	}
	sizes := map[int64]int64{}
	for _, row := range all[1].rows {
		sizes[row[0].(int64)] = row[1].(int64)
	}
	s.plans.commit = newestCommit
	s.plans.follow(sizes)
}

// follow begins a new generation if a table has doubled.
func (p *plans) follow(sizes map[int64]int64) {
	if p.sizes == nil {
		p.sizes = sizes
	}
	for table, size := range sizes {
		if size > smallTableBytes && size >= 2*p.sizes[table] {
			p.sizes = sizes
			p.generation.Add(1)
			return
		}
		p.sizes[table] = min(p.sizes[table], size)
	}
}

// dropOldPlans has the session plan its statements anew, also those of triggers, if a new generation has begun. It waits
// for the end of a transaction, which may have failed or hold the write lock.
func (c *Conn) dropOldPlans(ctx context.Context) error {
	if c.plans == nil {
		return nil
	}
	generation := c.plans.generation.Load()
	if generation == c.generation || c.session.TxStatus() != 'I' {
		return nil
	}
	if err := c.session.Exec(ctx, `DISCARD PLANS`).Close(); err != nil {
		return err
	}
	c.generation = generation
	return nil
}
