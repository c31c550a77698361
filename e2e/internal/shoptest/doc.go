// Package shoptest gives a test a shop: a database, and processes of the built program that end with the test.
package shoptest
