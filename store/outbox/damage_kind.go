package outbox

// DamageKind says why a database is marked as damaged.
type DamageKind int

// The kinds.
const (
	NoDamage         DamageKind = iota
	UnexaminedDamage            // it was marked by another process, or before a check of this one
	BrokenPages                 // it needs a repair or a restore
	MissingChanges              // its pages are whole, so the loss can be accepted
)

// verdict is the result of this process's last check that found damage.
type verdict struct {
	kind DamageKind
	mark string // the damage as it was marked then; another mark is another process's finding
}

func (d *DB) noteVerdict(kind DamageKind) {
	if damage := d.Damage(); damage != nil {
		d.verdict.Store(&verdict{kind: kind, mark: damage.Error()})
	}
}

// DamageOf tells what DB.Damage is about, as far as this process has checked that. It reads no page.
func DamageOf(db *DB) DamageKind {
	damage := db.Damage()
	if damage == nil {
		return NoDamage
	}
	last := db.verdict.Load()
	if last == nil || last.mark != damage.Error() {
		return UnexaminedDamage
	}
	return last.kind
}
