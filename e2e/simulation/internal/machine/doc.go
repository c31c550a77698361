// Package machine is the hardware of the simulation: a network in memory, and boxes with a disk, clocks, a power switch
// and processes that can be killed. Everything is made inside a testing/synctest bubble, whose time is the true time.
//
// A box's files are real files in its folder. SQLite's writes to them go through a [crashdisk.Volume], so a power cut
// loses some of what was not synced. Files that are written beside SQLite (backups, a restore's copies and renames, lock
// files, the ballast) count as synced at once, and a full disk refuses none of these writes but the ballast's.
//
// Goroutines can't be killed. A killed process loses its disk, its connections and its output in one instant; then its
// context is cancelled and it runs to its end. What it does beside SQLite meanwhile is undone afterwards, from a snapshot
// of that instant. If other processes of the box live on, their changes can't be told from its own, so only the files
// on which it held a lock are put back. Its locks last until it has ended, which may take some seconds of the bubble.
//
// A failure of the real disk below is a panic, since no history that follows it could be trusted.
package machine

func must(err error) {
	if err != nil {
		panic("machine: " + err.Error())
	}
}
