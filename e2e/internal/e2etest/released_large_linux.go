package e2etest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/harness"
)

// sqlGrowOldShop adds the orders in the table n to the released shop's file. Their ids are scattered. Of 100, 15 are sales of
// WooCommerce, one of them with a sum of refunds, and 20 name their payment. 5 of those are refused and refunded, and 1 has
// a part given back.
const sqlGrowOldShop = `
INSERT INTO events (event_id, order_id, body, received_at, seq) SELECT 'E-' || id, id, CAST('{"event_id":"E-' || id || '","order_id":"' || id
	|| '","customer_id":"RICH","amount":1000,"currency":"MXN",' || iif(kind < 20, '"refs":{"payment":"pi_' || i || '","gateway":"stripe"},', '')
	|| '"line_items":[{"sku":"MUG","quantity":5}]}' AS BLOB), at, seq FROM n;
INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at, line_items, seq)
	SELECT id, 'E-' || id, 'RICH', '1000.00', 'MXN', 'other', 'low', kind >= 5, iif(kind < 5, 'refund', 'inventory'), at, '[{"sku":"MUG","quantity":5}]', seq + 1 FROM n;
INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, created_at, processed_at, seq, ended_seq)
	SELECT id, 'inventory_sync', '{"sku":"MUG","quantity":5}', 'inventory:' || id || ':MUG', 'done', at, at, seq + 2, seq + 3 FROM n WHERE kind >= 5;
INSERT INTO ledger (effect_key, order_id, effect_type, status, created_at, how, seq) SELECT 'inventory:' || id || ':MUG', id, 'inventory', 'done', at, 'remote', seq + 3 FROM n WHERE kind >= 5;
INSERT INTO part_refunds (order_id, refund_id, effect_key, amount, to_account, line_items, restock, at_shop, created_at, seq)
	SELECT id, 'R-1', refund, '300.00', '0.00', '[]', 0, '0.00', at, seq + 4 FROM n WHERE kind = 5;
INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, created_at, processed_at, seq, ended_seq, wire_key, wire_body)
	SELECT id, iif(kind < 5, 'issue_refund', 'part_refund'), '{"amount":' || iif(kind < 5, '1000.00', '300.00') || ',"currency":"MXN"}', refund, 'done', at, at, seq + 5, seq + 8,
	'key-' || i, X'7B7D' FROM n WHERE kind <= 5;
INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, kind, target, address, receipt, seq, ended_seq)
	SELECT (SELECT t.id FROM outbox AS t WHERE idempotency_key = refund), 'token', at, at, 'done', 'send', 'refund', 'https://gateway.example', 're_n' || i, seq + 6, seq + 7 FROM n WHERE kind <= 5;
INSERT INTO ledger (effect_key, order_id, effect_type, status, created_at, how, seq) SELECT refund, id, iif(kind < 5, 'refund', 'part_refund'), 'done', at, 'remote', seq + 8 FROM n WHERE kind <= 5;
INSERT INTO deliveries (source, came_by, received_at, digest, state, reason, order_id, settled_at, has_body, seq)
	SELECT 'woo', 'webhook', at, CAST(printf('%032d', i) AS BLOB), 'decided', '', id, at, 0, seq - 1 FROM n WHERE kind >= 85
	UNION ALL SELECT 'woo', 'webhook', at, CAST(printf('x%031d', i) AS BLOB), 'known', '120.00 MXN given back at the shop', id, at, 0, seq + 4 FROM n WHERE kind = 85;
INSERT INTO sales (order_id, source, payment_id, sale, state, first_at, settled_at, seq)
	SELECT id, 'woo', 'ch_' || i, '{"order_id":"' || id || '","customer_id":"RICH","amount":"1000.00","currency":"MXN",' || iif(kind = 85, '"given_back":"120.00",', '')
	|| '"refs":{"payment":"ch_' || i || '"},"line_items":[{"sku":"MUG","quantity":5}]}', 'decided', at, at, seq + 5 FROM n WHERE kind >= 85;
UPDATE sequence SET value = (SELECT max(seq) + 10 FROM n)`

// LargeOldShop writes the released shop's file with more orders.
func LargeOldShop(t testing.TB, orders int) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "large.db")
	UnpackInPlace(t, OldShopFile, file)
	o := Must(harness.OpenOutside(file))(t)
	defer o.Close()
	Must(o.Exec(t.Context(), fmt.Sprintf(`PRAGMA synchronous = OFF; PRAGMA cache_size = -400000; BEGIN;
		CREATE TEMP TABLE n AS WITH RECURSIVE c (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < %d), k AS (SELECT i, printf('N-%%08x', i * 2654435761 %% 4294967296) AS id FROM c)
		SELECT i, id, i %% 100 AS kind, 10000 + 10 * i AS seq, 1700000000000 + 1000 * i AS at, iif(i %% 100 < 5, 'refund:' || id, 'part_refund:' || id || ':R-1') AS refund FROM k;
		%s; COMMIT`, orders, sqlGrowOldShop)))(t)
	return file
}

// UpgradeOf returns the command that migrates file without a backup.
func UpgradeOf(t testing.TB, file string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), BuiltProgram(t), "upgrade", "--no-backup", "--db", file)
	cmd.Env, cmd.Stderr = harness.Scrubbed(), &bytes.Buffer{}
	return cmd
}

// RunForPeak runs a command and watches its peak of memory. The kernel's account at its end would include the parent's.
func RunForPeak(cmd *exec.Cmd) (kB int64, err error) {
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	ended := make(chan error)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case err := <-ended:
			return kB, err
		case <-time.After(50 * time.Millisecond):
		}
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid)) // it may just have ended
		if _, peak, found := strings.Cut(string(status), "VmHWM:"); found {
			_, _ = fmt.Sscan(peak, &kB) // the kernel writes a number
		}
	}
}
