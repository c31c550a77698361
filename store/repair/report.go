package repair

// Request asks to repair a file.
type Request struct {
	File string
	Who  string // for the operator log

	// A caller may know the other fields from outside the file. Each is used only if the file's own row is missing.
	Shop     string // its name in keys
	MadeAt   int64  // see backup.Tx.MadeAt
	HadOwner bool   // a user could operate it, so the box asked for a password
}

// Report says what a repaired file has, and what it may lack.
type Report struct {
	File        string `json:"file"`
	Shop        string `json:"shop"`
	Orders      int64  `json:"orders"`       // in the repaired file
	BrokenPages int    `json:"broken_pages"` // 0 if the tables and indexes had none

	// Whole says that no row is lost. The shop then goes on as before. Any other file has begun an epoch, like a restored one.
	Whole bool `json:"whole"`
	// Money says that rows about money may be lost. Each refund of an earlier order then needs a person, for ever.
	Money bool `json:"money"`
	// Unnamed says that orders may be lost whose ids nothing tells. The refund of each order that carries no time then needs a
	// person too, until 90 days after the catch-up. It implies Money.
	Unnamed bool `json:"unnamed_orders"`

	Losses []Loss `json:"losses"` // by table name
	// NewestLost says that changes are missing which no table accounts for, as after a damaged -wal. It implies Money.
	NewestLost bool     `json:"newest_changes_lost"`
	Recounted  []string `json:"recounted"` // damaged tables that were made anew from others, at no loss

	// Closed lists the guards that the repair has closed because their rows may be lost. A person must open each again:
	//
	//	"users"    users may be lost; if no owner was left, the user admin has a random password that is not kept
	//	"tokens"   tokens may be lost
	//	"relay"    the relay is paused
	//	"targets"  lost targets are real again, and paused
	//	"credit"   limits or their modes may be lost, and the target refund is paused
	//	"set_up"   an order needs a signature or a token, and refunds of paid orders must be confirmed again
	//	"sources"  orders that were paid before the repair are held when they arrive
	//	"pruning"  the nightly pruning is off
	//	"machine"  the file does not know its machine, and is held
	Closed []string `json:"closed"`

	InDoubt  int      `json:"in_doubt"` // tickets that count as perhaps sent
	Findings []string `json:"findings"` // the faults that a backup's check finds in the repaired file, in English

	Held     bool   `json:"held"`     // see outbox.OnHold
	Replaced string `json:"replaced"` // the new name of the damaged file; "" before Install
}

// Loss describes the rows that one table may have lost.
type Loss struct {
	Table string `json:"table"`
	// Topic says to a shopkeeper what the table holds: "orders", "refunds", "till", "stock", "customers", "access",
	// "settings", "history", "workflows" or "application", which is another program's table.
	Topic string `json:"topic"`
	Money bool   `json:"money"`

	Rows  int64    `json:"rows"`  // how many could not be read, at the least
	Exact bool     `json:"exact"` // no more than Rows are lost
	Names []string `json:"names"` // the keys of the first lost rows, as far as an index has them; of till_journal, ranges of receipt numbers

	Rebuilt int64 `json:"rebuilt"` // lost rows that were made again from other tables, perhaps with fewer details
	Dropped int64 `json:"dropped"` // readable rows that were left out or changed, since they refer to a lost row
	Suspect int64 `json:"suspect"` // rows that were kept, although a run of zeros in them may be damage

	// Emptied is set for a virtual table with damaged data. Its remains are in tables whose names begin with damaged_.
	Emptied bool `json:"emptied,omitempty"`
}
