package inbox

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"comanda/store/outbox"
)

// The box was an hour slow at the restore, so every order is dated after it.
func TestFirstWholeListAfterARestoreEndsTheGap(t *testing.T) {
	r, s, list := pullingShop(t)
	r.exec(`UPDATE sources SET live_at = live_at - 86400000`)
	r.pull(s)
	r.exec(`INSERT INTO epochs (id, cause, known_at, began_at, boot, boot_ms, synchronised, addresses, seq)
		SELECT 1, 'restored', 1, seen_at - 3600000, '', 0, 1, '{}', 0 FROM sources`)
	order := func(id int, more string) string { return paidAgo(fmt.Sprint(id, ",", line, more), time.Minute) }

	r.deliver(order(1, ""))
	list.failed = errors.New("the second page is missing")
	r.exec(`UPDATE sources SET pull_at = 0`)
	if _, err := r.inbox.pull(t.Context(), s); !errors.Is(err, list.failed) {
		t.Fatal(err)
	}
	list.failed = nil
	list.items = []string{order(2, "")}
	r.pull(s)
	r.deliver(order(3, ""))
	list.items = []string{order(4, "")}
	r.pull(s)
	r.deliver(order(1, `,"again":true`))
	r.exec(`UPDATE sales SET delivery_id = (SELECT max(id) FROM deliveries) WHERE order_id = 'shop/1'`) // as a newer version does

	for id, want := range map[string]int64{"shop/1": 1, "shop/2": 1, "shop/3": 0, "shop/4": 0} {
		ticket := r.count(`SELECT id FROM outbox WHERE aggregate_id = '` + id + `'`)
		r.update(func(tx *outbox.Tx) error { return tx.PresumeSent(ticket, true) })
		got := r.count(fmt.Sprint(`SELECT count(*) FROM attempts WHERE ticket_id = `, ticket))
		if got != want {
			t.Errorf("%s has %d presumed sends, want %d", id, got, want)
		}
	}
}
