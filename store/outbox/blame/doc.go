// Package blame decides whether a ticket or its target has caused a failure. It has no state and reads no clock.
//
// Judge weighs the outcome of one request. While its verdicts leave a target failing, single tickets probe that target,
// and Probing says when and which. The outbox keeps the facts, and relay/DESIGN.md has the reasons.
package blame
