// Package crash kills or stops the process at a planned point, for the proofs and the demo.
package crash
