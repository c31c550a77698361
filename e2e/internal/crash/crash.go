package crash

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
)

// CrashVar is the environment variable that plans a crash: NAME[:N][:stop] sends the process SIGKILL,
// or SIGSTOP, at the N-th time it passes the crash point NAME. With @FILE at its end, a pass counts only while FILE
// exists, so that a process can do other work before it is armed.
const CrashVar = "COMANDA_CRASH_AT"

// crashPointNames are the points at which a crash can be planned.
var crashPointNames = []string{
	"triage.before_commit", "triage.after_commit", "relay.claimed", "effect.before_commit", "effect.after_commit",
	"effect.before_send", "effect.after_send", "plan.before_write", "plan.after_commit",
	"signal.before_write", "signal.after_commit", "timeout.before_write", "timeout.after_commit",
}

// CrashPoints parses a plan, announces it on warn and returns the function that every crash point calls, or nil for an empty
// plan. still must run its argument while the process is in no write transaction. Without it a stop could catch another
// goroutine in a transaction, and the write lock would be held for as long as the process is stopped.
func CrashPoints(plan string, warn io.Writer, still func(func())) (func(point string), error) {
	if plan == "" {
		return nil, nil
	}
	when, trigger, _ := strings.Cut(plan, "@")
	name, nth, signal, err := ParsePlan(when)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(warn, "!!! %s=%s: this process will be %s at %s, time %d. For proofs only.\n", CrashVar, plan, signal.fate(), name, nth)
	var passed atomic.Int64
	return func(point string) {
		switch {
		case point != name || !armed(trigger) || passed.Add(1) != nth:
		case signal == Stop && !inTransaction(point):
			still(signal.sendToSelf)
		default:
			signal.sendToSelf()
		}
	}, nil
}

// armed reports whether a plan's trigger file exists. A plan without one is always armed.
func armed(trigger string) bool {
	if trigger == "" {
		return true
	}
	_, err := os.Stat(trigger)
	return err == nil
}

// inTransaction reports whether a point lies inside a write transaction.
func inTransaction(point string) bool { return strings.HasSuffix(point, ".before_commit") }

// ParsePlan parses NAME[:N][:stop].
func ParsePlan(plan string) (name string, nth int64, signal SelfSignal, err error) {
	parts := strings.Split(plan, ":")
	name, nth, signal = parts[0], 1, Kill
	if !slices.Contains(crashPointNames, name) {
		return "", 0, "", fmt.Errorf("%s=%s names no crash point: take one of %s", CrashVar, plan, strings.Join(crashPointNames, ", "))
	}
	rest := parts[1:]
	if len(rest) > 0 && rest[len(rest)-1] == "stop" {
		signal, rest = Stop, rest[:len(rest)-1]
	}
	if len(rest) == 1 {
		nth, err = strconv.ParseInt(rest[0], 10, 64)
	}
	if len(rest) > 1 || err != nil || nth < 1 {
		return "", 0, "", fmt.Errorf("%s=%s is not NAME[:N][:stop] with N from 1", CrashVar, plan)
	}
	return name, nth, signal, nil
}

// SelfSignal is the signal that a process sends itself at a crash point. Windows has calls that do the same.
type SelfSignal string

const (
	Kill SelfSignal = "SIGKILL"
	Stop SelfSignal = "SIGSTOP"
)
