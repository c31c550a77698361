// Package repair has only tests. They damage the file of a shop with real refunds, run `comanda repair`, and go on trading.
package repair
