// Package walk holds tests alone: a seeded walk through a shop's day, against the built program.
//
// A gateway, a web shop and a warehouse keep books of their own, and a model keeps what the staff have promised.
// Neither shares code with the program. After each step the walk waits until the program is at rest, and judges it
// by those books.
//
// COMANDA_WALK names the seeds, as in 17 or 1-200, and COMANDA_WALK_PROGRAM another binary to judge. A seed fixes
// the choices and not the program's timing, so a walk may take another way when it is repeated.
package walk
