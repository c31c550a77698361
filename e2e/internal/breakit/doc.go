// Package breakit plays the demo's game "Break it": a visitor causes faults, and sees what becomes of each refund.
package breakit
