// Package runview is a workflow's run as the API and the command line show it: its steps, its results as JSON values, and
// one sentence on what it waits for. It also has the acts on several runs at once, which the console shares.
//
// # What a run shows
//
// In the field steps, a ticket that is not done has a detail, such as the service's error. A rollback leaves rejected and unsent
// tickets as discarded. A child, or a run that a rule has started for an order, can't be rerun, and a run's tickets can't be resent.
package runview
