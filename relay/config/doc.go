// Package config is what a program hands to a relay: its effects, the settings and clients of its real targets, and the observer
// for its metrics.
package config
