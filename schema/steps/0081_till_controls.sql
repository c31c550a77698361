-- Three new kinds of acts at a till, the person who approved an act, and what a correction corrects.

ALTER TABLE till_journal ADD COLUMN approver TEXT NOT NULL DEFAULT '';
ALTER TABLE till_journal ADD COLUMN corrects TEXT NOT NULL DEFAULT '';
ALTER TABLE till_journal ADD COLUMN details TEXT NOT NULL DEFAULT '';
CREATE INDEX till_journal_corrections ON till_journal (corrects, seq) WHERE kind = 'correction';

DROP VIEW till_journal_v;
CREATE VIEW till_journal_v AS SELECT seq, kind, act_id, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who,
  strftime('%Y-%m-%dT%H:%M:%fZ', at / 1000.0, 'unixepoch') AS at, approver, corrects, details FROM till_journal;

-- The wider CHECK touches no row, so only its text changes.
PRAGMA writable_schema = ON;
UPDATE sqlite_schema SET sql = replace(sql, '''closing'')', '''closing'', ''no_sale'', ''void'', ''correction'')')
WHERE type = 'table' AND name = 'till_journal';
PRAGMA writable_schema = RESET;
