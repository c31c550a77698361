// Package cputime lets a test bound its work. Unlike the wall clock, CPU time does not grow while other processes run.
package cputime
