// Package claims keeps a process's claims: their tokens, their leases, and the outcomes with which a claimed ticket can end.
//
// Leases and sends count the time that the machine sleeps, and after a sleep no ticket is taken over for two seconds.
package claims
