// Package lane decides when a real target's tickets are claimed, and how many. Begin with Lane.pass in lane.go, which hands each
// ticket to package send. The fast paths are here too: claim.go joins a claim with attempts and results, and offer.go begins a
// run's step in its transition.
//
// # Waking
//
// The listener reads SQLite's data_version from 0.2 ms after a write to the -wal that inotify reports, every 10 ms on a busy
// file, and every 75 ms without inotify. A lane sleeps until the lookout has work for it.
//
// A shop with many targets has many lanes, and most commits concern none of them. So the lookout (lookout.go) reads the queue once
// for all sleeping lanes, and then the targets that have tickets. It wakes the lanes with a due one. It looks at once after new
// tickets and after another process's commit, a second after any other commit, and when the next ticket or probe is due.
//
// A lane polls by itself when it was awake at a look, when one of its tickets has ended, and when the look has failed. The look
// reads only the first 32 due refunds for all gateways together, so that a backlog delays no other target. Behind those, each
// gateway's lane searches by itself.
//
// # Fewer commits
//
// A claim that shares its transaction with steps 1 to 4 of a send reads its tickets with one statement. If all get a new
// request, one more marks them and freezes those. A ticket with an unknown send, a probe and any ticket that a restore may
// concern take the steps one by one.
//
// On PostgreSQL such a transaction is refused whole if another relay takes one of its tickets. The process then makes its
// claims apart for two seconds (store/outbox/claim_with.go). One claim in ten seconds is apart there too, since it
// checks the floors of the queue. Neither concerns a plain claim (store/outbox/plain_claim.go), which an own effect tries first. It
// begins the tickets that need no decision, and only claims the others. If the first due ticket is large or may be poison, it is
// refused, and the general claim takes over.
//
// While an at-least-once lane prefetches, its results claim nothing. Its passes make all claims, each when half of the queue is
// gone (room.go). The wait in that queue comes out of the target's timeout.
//
// # The rate
//
// Before its first turn, a lane fills its pacer's window from the target's newest attempts (rate.go), so the rate holds across a
// restart and between single passes. It reads the attempts of all targets back to the window's start, and 10,000 at most. If it
// does not get that far, the unread ones count as its own. An attempt whose age is not proven counts as made when this boot
// began, and only a machine without a boot clock goes by its wall clock. So a wrong clock delays the first send by one window at most.
//
// Once a lane has had to wait for a turn, it looks every few seconds whether tickets are due. If so, it logs the setting and
// marks the target's row for the console. The mark lapses after two minutes unless it is renewed.
package lane
