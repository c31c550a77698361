// Package simulation holds tests alone: the whole appliance lives through a shop's days in simulated time, and a judge
// holds it against the books of the outside world. e2e/SIMULATION.md says what is simulated and how to run it.
//
// Only box_test.go knows the program, as a command line with an Env: TestJudgeSharesNoCode.
//
//   - The world keeps its own books: world, gateway, vendors, stripe, shop, warehouse, pager.
//   - The walk draws the steps of steps_test.go; the staff's promises are in model_test.go.
//   - The judge reads the program when it is at rest: rest, judge, calm, audit.
package simulation
