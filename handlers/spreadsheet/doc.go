// Package spreadsheet reads and writes CSV and xlsx files.
//
// Numbers are decimal text from end to end, never floats. Written text stays
// text, whatever it begins with (TestWrittenTextIsNoFormula).
package spreadsheet
