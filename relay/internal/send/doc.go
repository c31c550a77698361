// Package send takes one claimed ticket to its real target, and records what has come of it. Begin with Sender.send in send.go.
//
//	step                 file
//	1. load              load.go
//	2. read and build    request.go
//	3. plan              begin.go, by package rules; no_request.go and package lookup if the action is no send
//	4. write the attempt begin.go
//	5. send              deliver.go and call.go
//	6. judge             result.go, by package rules
//	7. record            result.go, and report.go for the log and the metrics
//
// A ticket that needs no read before its send takes steps 1 to 4 within its claim, by BeginWithClaim.
//
// Steps 1, 4 and 7 run for a set of jobs. A result that is no plain success is recorded alone, since it changes how the next one
// is judged. In a backlog whose responses come sooner than a commit ends, a set of results waits only 2 ms to fill up.
//
// A person's retry may mark the frozen request as stale. The next send then builds it by today's settings, and if that retires the
// key, the job begins again.
package send
