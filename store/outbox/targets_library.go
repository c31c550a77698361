package outbox

// A library, which is a program on package queue, shares its database with the appliance. Neither knows the other's settings, so
// the start of one leaves the other's targets as they are.

// InLibrary reports whether a program on package queue has set the target up.
func (t Target) InLibrary() bool { return t.inLibrary && t.Real() }

// MakeLibraryReal is MakeReal for a library. That simulates nothing, so it may lack any target.
func MakeLibraryReal(tx *Tx, addresses []TargetAddress, who string) error {
	if err := tx.recordTargets(addresses, true, who); err != nil {
		return err
	}
	mayLackSettings, err := tx.MayLackSettings()
	if err != nil {
		return err
	}
	if !mayLackSettings {
		return nil
	}
	// This may be the first start after a restore. The appliance must still be able to start without the settings that it has lost.
	known, err := tx.Targets()
	if err != nil {
		return err
	}
	return tx.noteSettings(MissingAddresses(known, addresses), who)
}

const sqlSetInLibrary = `UPDATE targets SET in_library = $2 WHERE name = $1 AND in_library <> $2`

// SetOwner records which kind of program has set up an effect or a workflow, and the retention that it wants.
func SetOwner(tx *Tx, target TargetAddress, inLibrary bool) error {
	if err := tx.sql.Do(sqlSetInLibrary, target.Name, inLibrary); err != nil {
		return err
	}
	return tx.setRetention([]TargetAddress{target})
}
