// Package trends has the throughput, failures and latency of effects and workflows, and the schedules.
//
// # What the charts count
//
//   - A request that a crash cuts off is not counted. A workflow counts each run when it ends. The median and the p95 are
//     accurate to 5 %. All servers of a database share the counts, which lag by a few seconds. Each effect keeps its latest
//     1,500 active minutes and 192 active hours, whatever the retention of tickets is.
//   - Rejected: The service has refused the ticket for good. Errors: It has responded with a server error or unclearly, or a Go
//     function has returned an error. No response: The connection has failed or timed out. Throttled: The service has asked for
//     a wait. Denied: It has responded with 401, 403, 404 or 405.
//
// # Warnings
//
//   - A sudden rise in rejections or rollbacks is a warning. The share must rise by ten percentage points, with at least ten
//     failures, and by more than chance explains. It ends when the share falls again, or an hour after the latest failure.
//     After a day, a share below 90 % counts as the usual one.
//   - Two more warnings appear only in the console, and need 20 requests within five minutes. One says that a tenth of an
//     effect's requests get an error or no response. The other says that its median latency has tripled within the hour, and
//     risen by at least 250 ms.
package trends
