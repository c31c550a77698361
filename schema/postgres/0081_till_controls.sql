-- Three new kinds of acts at a till, the person who approved an act, and what a correction corrects.

ALTER TABLE till_journal
  ADD COLUMN approver text COLLATE "C" NOT NULL DEFAULT '',
  ADD COLUMN corrects text COLLATE "C" NOT NULL DEFAULT '',
  ADD COLUMN details text COLLATE "C" NOT NULL DEFAULT '',
  DROP CONSTRAINT till_journal_kind,
  ADD CONSTRAINT till_journal_kind CHECK (
    kind IN ('sale', 'return', 'payment', 'unpayment', 'float', 'in', 'out', 'closing', 'no_sale', 'void', 'correction')
  );
CREATE INDEX till_journal_corrections ON till_journal (corrects, seq) WHERE kind = 'correction';
CREATE INDEX till_journal_closings ON till_journal (till, currency, seq) WHERE kind = 'closing';

ALTER TABLE credit_entries
  DROP CONSTRAINT credit_entries_kind,
  ADD CONSTRAINT credit_entries_kind CHECK (kind IN ('order', 'return', 'payment', 'charge', 'correction')),
  DROP CONSTRAINT credit_entries_sign,
  ADD CONSTRAINT credit_entries_sign CHECK (kind = 'correction' OR (kind IN ('return', 'payment')) = (substr(amount, 1, 1) = '-'));

ALTER TABLE till_journal DISABLE TRIGGER till_journal_no_update;
-- Old closings and payments that were taken back get the names of those who answer for them, as in journal/handover.go.
UPDATE till_journal SET details = coalesce((SELECT '{"stands_with":' || CAST(json_agg(who ORDER BY who) AS text) || '}' FROM (
  SELECT DISTINCT w.who FROM till_journal AS w WHERE w.drawer = till_journal.drawer AND w.kind || '' IN ('sale', 'return', 'payment')
) AS worked HAVING count(*) > 0), '') WHERE kind = 'closing';
UPDATE till_journal SET details = coalesce((SELECT '{"stands_with":' || CAST(json_agg(who ORDER BY who) AS text) || '}' FROM (
  SELECT w.who FROM till_journal AS w WHERE w.drawer = till_journal.drawer AND w.kind || '' = 'payment' AND w.series || '-P' || w.n = till_journal.act_id
) AS worked HAVING count(*) > 0), '') WHERE kind = 'unpayment';
ALTER TABLE till_journal ENABLE TRIGGER till_journal_no_update;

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

CREATE OR REPLACE VIEW till_journal_v AS SELECT seq, kind, act_id, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who,
  iso_time(at) AS at, approver, corrects, details FROM till_journal;
