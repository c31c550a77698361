// Package comandatest runs comanda inside a Go test: the real engine on a temporary SQLite file, with no port and no
// sleep. It works in parallel tests and inside [testing/synctest].
//
//	box := comandatest.Open(t, comandatest.Options{Queue: config})
//	signUp(box.Queue(), "ana")
//	box.Drain()                 // returns when nothing is due or in flight
//	box.Advance(24 * time.Hour) // backoffs, delays and periodic tickets
//	box.RequireDone("welcome:ana")
//
// [CrashAtEveryPoint] plays such a test once for each point at which the process could die:
//
//	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
//		bank := newFakeBank()
//		checkout := newCheckout(bank)
//		box := open(comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{checkout}}})
//		run := checkout.Run(box.Queue(), "order-1")
//		... // start and await the run, and check that the bank has charged once
//	})
//
// A box differs from a server in these ways:
//
//   - It works only during [Box.Drain] and [Box.Advance], and sends one ticket at a time. So a test's functions and
//     handlers need no locks, and can't wait for each other.
//   - Its clock stands still until Advance. A timeout is the exception: a function or a handler that hangs is cut off by
//     Go's own timer.
//   - Every HTTP request goes to [Options.Services], in memory. Rate limits are off.
//   - It has the API and the console only with [Options.Console]. It has no nightly pruning, and it does not sync its file.
//   - [CrashAtEveryPoint] starts subtests, so it does not work inside [testing/synctest].
//
// # The state at each crash point
//
//   - relay.claimed: A ticket is claimed.
//   - effect.before_send: Its attempt is on disk, and its function or service has not been called.
//   - effect.after_send: The call has returned, and its outcome is not on disk.
//   - effect.after_commit: A simulated effect of the shop is on disk.
//   - plan.before_write: The next steps of a run are planned, and are not on disk.
//   - plan.after_commit: Those steps are on disk.
//   - signal.before_write, signal.after_commit: A signal or a cancellation is about to reach its run, or has just reached it.
//   - timeout.before_write, timeout.after_commit: A timeout or a deadline is about to fire, or has just fired.
package comandatest
