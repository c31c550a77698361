// Package spreadsheet reads CSV and xlsx files as people save them, and writes both.
//
// Read finds the encoding, the separator and each sheet's header. Numbers and Dates learn a column's spelling from its
// cells, and refuse a cell that still has two readings (TestNumbers, TestDates). Amounts are decimal text. Written
// text stays text, whatever it begins with (TestWrittenTextIsNoFormula).
//
// A workbook is read as a stream, without its styles. The manual's page reference-limits has the formats and the limits.
package spreadsheet
