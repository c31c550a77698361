-- Three new kinds of acts at a till, the person who approved an act, and what a correction corrects.

ALTER TABLE till_journal ADD COLUMN approver TEXT NOT NULL DEFAULT '';
ALTER TABLE till_journal ADD COLUMN corrects TEXT NOT NULL DEFAULT '';
ALTER TABLE till_journal ADD COLUMN details TEXT NOT NULL DEFAULT '';
CREATE INDEX till_journal_corrections ON till_journal (corrects, seq) WHERE kind = 'correction';
CREATE INDEX till_journal_closings ON till_journal (till, currency, seq) WHERE kind = 'closing';

DROP TRIGGER till_journal_no_update;
-- Old closings and payments that were taken back get the names of those who answer for them, as in journal/handover.go.
UPDATE till_journal SET details = coalesce((SELECT '{"stands_with":' || json_group_array(who ORDER BY who) || '}' FROM (
  SELECT DISTINCT w.who FROM till_journal AS w WHERE w.drawer = till_journal.drawer AND w.kind || '' IN ('sale', 'return', 'payment')
) AS worked HAVING count(*) > 0), '') WHERE kind = 'closing';
UPDATE till_journal SET details = coalesce((SELECT '{"stands_with":' || json_group_array(who ORDER BY who) || '}' FROM (
  SELECT w.who FROM till_journal AS w WHERE w.drawer = till_journal.drawer AND w.kind || '' = 'payment' AND w.series || '-P' || w.n = till_journal.act_id
) AS worked HAVING count(*) > 0), '') WHERE kind = 'unpayment';
CREATE TRIGGER till_journal_no_update BEFORE UPDATE ON till_journal BEGIN SELECT RAISE(ABORT, 'till_journal is append-only'); END;

-- The reports' sums are counted again if the journal has an act whose exceptions are new, or may stand with somebody else.
INSERT INTO sales_cursor (id, last_entry, writes) SELECT 1, 0, 1
WHERE EXISTS (SELECT 1 FROM till_journal WHERE kind IN ('closing', 'payment', 'unpayment', 'in')
  OR payments LIKE '%"transfer"%' OR payments LIKE '%"account"%')
ON CONFLICT (id) DO UPDATE SET last_entry = 0, writes = sales_cursor.writes + 1;
INSERT INTO sales_due (number, marks) SELECT number, 1 FROM sales_of_orders WHERE EXISTS (SELECT 1 FROM sales_cursor WHERE last_entry = 0) AND EXISTS (SELECT 1 FROM till_journal)
ON CONFLICT (number) DO NOTHING;
DELETE FROM sales_of_orders WHERE EXISTS (SELECT 1 FROM sales_cursor WHERE last_entry = 0) AND EXISTS (SELECT 1 FROM till_journal);
DELETE FROM sales_sums WHERE EXISTS (SELECT 1 FROM sales_cursor WHERE last_entry = 0) AND EXISTS (SELECT 1 FROM till_journal);
DELETE FROM till_exceptions WHERE EXISTS (SELECT 1 FROM sales_cursor WHERE last_entry = 0) AND EXISTS (SELECT 1 FROM till_journal);

DROP VIEW till_journal_v;
CREATE VIEW till_journal_v AS SELECT seq, kind, act_id, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who,
  strftime('%Y-%m-%dT%H:%M:%fZ', at / 1000.0, 'unixepoch') AS at, approver, corrects, details FROM till_journal;

-- The wider CHECKs touch no row, so only their texts change.
PRAGMA writable_schema = ON;
UPDATE sqlite_schema SET sql = replace(sql, '''closing'')', '''closing'', ''no_sale'', ''void'', ''correction'')')
WHERE type = 'table' AND name = 'till_journal';
UPDATE sqlite_schema SET sql = replace(replace(sql, '''charge'')', '''charge'', ''correction'')'),
  '((kind IN (''return''', '(kind = ''correction'' OR (kind IN (''return''')
WHERE type = 'table' AND name = 'credit_entries';
PRAGMA writable_schema = RESET;
