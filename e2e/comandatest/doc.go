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
//   - It has no API, no console and no nightly pruning, and it does not sync its file.
package comandatest
