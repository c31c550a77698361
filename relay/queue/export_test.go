package queue

import (
	"testing"

	"comanda/store"
	"comanda/store/lab/testrun"
)

// OpenOn is Open with other options for the database.
var OpenOn = openOn

// Commits counts those of a queue's writer.
func Commits(q *Queue) int64 { return int64(q.node.DB.Commits()) }

// AwaitServing returns once a started queue's relay starts the runs of a workflow in transitions.
func AwaitServing(t *testing.T, q *Queue, workflow string) {
	testrun.Await(t, "the relay", func() bool { return store.RunnerOf(q.node.DB).Starts(workflow) })
}
