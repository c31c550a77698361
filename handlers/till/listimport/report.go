package listimport

import "comanda/handlers/text/spreadsheet"

// Report is what is said of a file while it is read.
type Report struct {
	Faults, Doubts, Notes spreadsheet.Remarks

	unread spreadsheet.Remarks // why sheets were left out
}

// LeaveOut notes why a sheet is not read.
func (r *Report) LeaveOut(sheet spreadsheet.Place, why ...spreadsheet.Remark) {
	r.unread.Add(sheet, why...)
}

// End completes the report on a file that gave so many rows. A workbook may have sheets about other things, so a sheet
// that was left out is a fault only if no other gave a row. noRows is the fault of an empty list that has no other.
func (r *Report) End(rows int, noRows spreadsheet.Phrase) {
	if rows > 0 {
		r.Notes = append(r.Notes, r.unread...)
		return
	}
	r.Faults = append(r.Faults, r.unread...)
	if len(r.Faults) == 0 {
		r.Faults = append(r.Faults, noRows.With())
	}
}

// Refusal is the report on a file that is refused as a whole.
func Refusal(why spreadsheet.Remark) Report { return Report{Faults: spreadsheet.Remarks{why}} }
