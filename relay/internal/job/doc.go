// Package job has what the steps of a send share: the Job, which is one claimed ticket, and its Target.
//
// A Target has the settings, the circuit breaker (breaker.go) and the usual writes by which a ticket leaves its claim (end.go).
// A step that may end its job returns an *End, which is nil if the job goes on. Shop is the interface behind which the shop's rules stand.
//
// # Failures and probes
//
// A date in Retry-After counts from the response's own Date, since our clock may be wrong.
//
// A ticket that fails alone counts once among the five failures that open the breaker, and its 500 never does. While a target
// fails, a ticket pays only for its first failure after another's success. The same holds at any time for a lookup or a read
// that gets no response, since it may never have left.
//
// blame.Probing.Plan sets the pace and the choice of probes. The claim of a probe sets the time of the next, so one
// that hangs delays no other, and one that ends without a request gives its turn back. After two minutes of sends in doubt, the
// oldest's turn goes to tickets that were tried already.
//
// Without a lookup, a send in doubt needs a person once its key may be forgotten. From a 48th of the key's lifetime on, probes
// therefore go one at a time, and each new ticket that they put in doubt waits a quarter longer than the one before. Five more
// are kept for tickets that arrive during the outage.
//
// A pause remembers a hash of the credential that was refused. It ends at a start with another one, and a new address also ends
// the outage and the hold. A running process ends it only when its own credential changes, or when a request returns that began
// before such a change. So two processes with different credentials do not end each other's pauses.
package job
