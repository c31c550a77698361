// Package growth tests what a shop's daily work costs its database. The whole program runs in the test's process, and is
// driven through HTTP and an application's INSERT alone.
package growth
