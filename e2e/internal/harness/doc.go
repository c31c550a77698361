// Package harness starts the built program as child processes, and talks to them over HTTP and to their databases in SQL.
package harness
