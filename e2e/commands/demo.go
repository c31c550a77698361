package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"comanda/e2e/internal/breakit"
	"comanda/e2e/sample"
	"comanda/handlers/app"
	"comanda/handlers/cli"
	"comanda/handlers/server/endpoint"
	"comanda/relay/queue"
	"comanda/store/platform"
)

// demo serves a throw-away file with a sample of each use, and "Break it".
func demo(ctx context.Context, c cli.DemoConfig, env app.Env) (err error) {
	words, err := cli.Speak(c.Lang)
	if err != nil {
		return err
	}
	exe, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program's own file: %w", err)
	}
	dir, err := os.MkdirTemp("", "comanda-demo-")
	if err != nil {
		return fmt.Errorf("make a directory for the demo: %w", err)
	}
	defer func() { err = errors.Join(err, platform.RemoveAll(dir)) }()
	serve := labConfig(filepath.Join(dir, "demo.db"))
	serve.Addr, serve.Log = cmp.Or(c.Addr, serve.Addr), c.Log
	if err := endpoint.CheckFree(serve.Addr); err != nil { // now, because filling the file takes seconds
		return err
	}
	fmt.Fprintln(env.Stderr, words.Text("demo-filling"))
	for _, fill := range []func(context.Context, string) error{sample.SampleQuietWeek, sample.SampleArticles, sellSampleDays, addSampleTickets, addSampleCheckouts} {
		if err := fill(ctx, serve.DB); err != nil {
			return err
		}
	}
	// These take the place of the program's own, which would be called for real.
	env.Queue = queue.Config{Tasks: append(sampleEffects(), sampleCheckout())}
	game := breakit.NewBreakIt(ctx, exe, serve.DB)
	defer func() { err = errors.Join(err, game.Close()) }()
	env.Lab = app.Lab{Sample: sample.SampleOrder, Break: game.Game()} // and no crash point
	return app.Throwaway(ctx, serve, env, words, func(base string) error {
		game.Opened(base)
		if err := sample.Sample(ctx, base); err != nil {
			return err
		}
		fmt.Fprintln(env.Stdout, words.Text("demo", "About", words.Text("about"), "URL", base))
		return nil
	})
}
