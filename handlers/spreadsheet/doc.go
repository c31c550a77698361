// Package spreadsheet reads CSV and xlsx files as people save them, and writes both.
//
// This package serves comanda itself; applications use [comanda/relay/queue].
//
// Read finds the encoding, the separator and each sheet's header. Numbers and Dates learn a column's spelling from its
// cells, and refuse a cell that still has two readings (TestNumbers, TestDates). Amounts are decimal text. Written
// text stays text, whatever it begins with (TestWrittenTextIsNoFormula).
//
// A CSV file may have commas, semicolons, tabs or bars, in UTF-8, UTF-16 or Windows-1252. Titles, empty rows and rows of totals
// are skipped. A file may have 10 MB, 100,000 rows and 2,000,000 cells, and a credit list 20,000 limits. A workbook is read as
// a stream, without its styles. It may have 50 MB unzipped, in which a shared text counts at each use, 1,000,000 shared texts,
// 10,000 sheets or parts, and 1 MB in a cell. The console reads one file at a time, lets two more wait, and answers a further
// one with 429. The console shows the first 500 rows of a result, and the commands show all.
package spreadsheet
