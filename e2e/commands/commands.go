// Package commands has the commands that try comanda out: demo, prove, drill, world, try and dev. They need both the appliance and
// package e2e, so main hands them to package app.
package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"comanda/e2e/internal/crash"
	"comanda/e2e/internal/dev"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/tryout"
	"comanda/e2e/world"
	"comanda/handlers/app"
	"comanda/handlers/cli"
	"comanda/handlers/server"
	"comanda/handlers/server/endpoint"
	"comanda/handlers/settings"
	"comanda/store/db"
)

// Lab returns those commands, and the crash points of the proofs.
func Lab() app.Lab {
	return app.Lab{Demo: demo, Prove: runProofs, Drill: drill, World: runWorld, Try: try, Dev: dev.Run, CrashPoints: crashPoints}
}

// crashPoints follows the plan in the environment, if there is one.
func crashPoints(env app.Env, still func(func())) (func(string), error) {
	for _, entry := range env.Environ {
		if plan, ok := strings.CutPrefix(entry, crash.CrashVar+"="); ok {
			return crash.CrashPoints(plan, env.Stderr, still)
		}
	}
	return nil, nil
}

// runProofs runs the proofs against this very program.
func runProofs(ctx context.Context, c cli.ProveConfig, env app.Env) error {
	exe, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program's own file: %w", err)
	}
	return prove.Prove(ctx, prove.Config{
		DB: c.DB, OwnPostgres: c.OwnPostgres,
		Exe: exe, Names: c.Names, As: c.As, All: c.All, Dir: c.Dir, Keep: c.Keep, Verbose: c.Verbose, SQL: c.SQL, JSON: c.JSON, Lang: c.Lang, Stdout: env.Stdout, Appliance: laboratory(env),
	})
}

// drill tries a shop's file out, on a copy, with this very program.
func drill(ctx context.Context, c cli.DrillConfig, env app.Env) error {
	exe, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program's own file: %w", err)
	}
	return prove.Drill(ctx, prove.DrillConfig{
		Exe: exe, DB: c.DB, Dir: c.Dir, Time: c.Time, JSON: c.JSON, Stdout: env.Stdout, Appliance: laboratory(env),
	})
}

// laboratory serves inside the calling process, for proofs that need a simulated disk below it.
func laboratory(env app.Env) func(ctx context.Context, file, vfs, synchronous string, opened func(base string) error) error {
	return func(ctx context.Context, file, vfs, synchronous string, opened func(base string) error) error {
		lab := app.Env{Effects: env.Effects, Stdout: io.Discard, Stderr: io.Discard, Disk: db.Options{VFS: vfs, Synchronous: synchronous}, NoBallast: true}
		return app.Throwaway(ctx, labConfig(file), lab, cli.Words{}, opened)
	}
}

// labConfig serves a file on a free port of this machine, with no target but the lab's, and without a login.
func labConfig(file string) settings.ServeConfig {
	return settings.ServeConfig{
		DB: file, Addr: "127.0.0.1:0", Schedule: "@every 10s", Batch: 100, Lease: 2 * time.Minute, Workers: 4, LoginOptional: true, Start: &settings.Start{},
		Log: settings.LogConfig{Level: "error", Format: "json"}, Webhooks: settings.WebhookConfig{Concurrency: server.DefaultSenderConcurrency},
	}
}

// runWorld runs the lab's outside world until ctx ends.
func runWorld(ctx context.Context, c cli.WorldConfig, env app.Env) (err error) {
	w, err := world.Open(ctx, world.Options{DB: c.DB, KeyTTL: c.KeyTTL, Faults: c.Faults, As: world.As(c.As), Log: env.Stdout})
	if err != nil {
		return settings.Usage(err)
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	listener, base, err := endpoint.Listen(env.Listen).Limited(c.Addr, 1)
	if err == nil && c.TLS == "expired" {
		listener, base, err = world.Expired(listener)
	}
	if err != nil {
		return err
	}
	log := settings.LogConfig{Level: "info", Format: "json"}.Logger(env.Stderr)
	log.Info("listening", "url", base, "db", c.DB)
	context.AfterFunc(ctx, w.Release) // ends the requests that hang on purpose
	return endpoint.Serve(ctx, []endpoint.Endpoint{{Listener: listener, Base: base, Server: w.HTTPServer(log)}}, 9*time.Second)
}

func try(ctx context.Context, c cli.TryConfig, env app.Env) error {
	return tryout.Run(ctx, c, env.Stdout, env.Stderr)
}
