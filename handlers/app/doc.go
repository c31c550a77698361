// Package app wires a comanda process together and runs it. Under handlers, it is the one package that sees both the deciding
// half (handlers) and the acting half (relay and effects), and it runs the second on package node.
//
// New opens everything that can fail, and Appliance.Run runs one list of services under one context. Main runs any command
// line of the program. All three reach the disk, the network and the clocks through an Env, so one process can hold several
// appliances, and can stop one and start it with other settings. Process is Main for a whole process, with its signals.
//
// A program that needs only effects and workflows uses [comanda/relay/queue]. One that also wants the console or the shop gives
// the same queue.Config as Env.Queue, starts with Open, and adds its tickets by Appliance.Queue, as the example shows. Process runs
// the tasks of Env.Queue too, and assembles them anew at each restart.
//
// Invariants, and the tests that hold them:
//
//   - a start that fails returns its cause, records nothing and sends nothing: TestFailedStartChangesNothing
//   - a stopped appliance leaves no goroutine, lock, listener or connection: TestStopAndStartWithOtherSettings
//   - a server without a login listens on loopback only, however its settings were made: TestNewGuardsItsListeners
//   - every connection and every date comes from the Env: TestEnvIsTheWholeOutside
//   - only commands.go knows the command line: TestStar in package e2e
package app
