package comandatest_test

import (
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

func mailEveryMinute() comandatest.Options {
	opt := mailBy(succeed)
	opt.Queue.Periodic = []queue.Periodic{{Name: "tick", Cron: "* * * * *", Do: opt.Queue.Tasks[0]}}
	return opt
}

// These are more passes than a drain may take.
func TestAdvanceServesEveryMinuteOfTwoWeeks(t *testing.T) {
	testrun.Long(t, "sends 20,160 tickets one by one")
	const minutes = 14 * 24 * 60
	box := comandatest.Open(t, mailEveryMinute())
	box.Advance(minutes * time.Minute)
	var done int
	if err := box.DB().QueryRow(`SELECT count(*) FROM outbox WHERE status = 'done'`).Scan(&done); err != nil {
		t.Fatal(err)
	}
	if done != minutes {
		t.Errorf("%d tickets are done, want %d", done, minutes)
	}
}
