package pglab

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
)

// Replication says whether a primary's commits wait for a standby.
type Replication string

// The values are those of pg_stat_replication.
const (
	Sync  Replication = "sync"
	Async Replication = "async"
)

// Standby starts a copy that follows s through its Link, and returns once it does. The caller closes both.
func (s *Server) Standby(ctx context.Context, mode Replication) (*Server, error) {
	name := "standby_" + strings.ToLower(rand.Text())
	standby := &Server{password: s.password, settings: append(slices.Clone(s.settings), "cluster_name="+name, "synchronous_standby_names=")}
	_, err := standby.create(ctx, func() (err error) {
		if standby.Link, err = NewProxy("postgres://postgres@" + s.Addr()); err != nil {
			return err
		}
		return standby.run(ctx, "pg_basebackup", "--dbname="+standby.Link.URL(), "--pgdata="+standby.Dir(), "--write-recovery-conf", "--checkpoint=fast", "--no-sync")
	})
	if err != nil {
		return nil, err
	}
	if mode == Sync {
		err = s.Set(ctx, "synchronous_standby_names", name)
	}
	if err == nil {
		err = s.Await(ctx, `SELECT state = 'streaming' AND sync_state = '`+string(mode)+`' FROM pg_stat_replication WHERE application_name = '`+name+`'`)
	}
	if err != nil {
		_ = standby.Close() // the first error says more
		return nil, err
	}
	return standby, nil
}

// Set changes a setting of the running server that neither New nor Start was given. value is as SHOW prints it.
func (s *Server) Set(ctx context.Context, name, value string) error {
	for _, text := range []string{`ALTER SYSTEM SET ` + name + ` = '` + value + `'`, `SELECT pg_reload_conf()`} {
		if _, err := Ask(ctx, s.URL(), text); err != nil {
			return err
		}
	}
	return s.Await(ctx, `SELECT current_setting('`+name+`') = '`+value+`'`)
}

// Promote makes a standby a primary, and returns once it takes writes.
func (s *Server) Promote(ctx context.Context) error {
	if _, err := Ask(ctx, s.URL(), `SELECT pg_promote(false)`); err != nil {
		return err
	}
	return s.Await(ctx, `SELECT NOT pg_is_in_recovery()`)
}
