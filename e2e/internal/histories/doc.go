// Package histories checks that a history of concurrent calls is linearizable. The tests of e2e/postgres record the histories.
package histories
