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

CREATE OR REPLACE VIEW till_journal_v AS SELECT seq, kind, act_id, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who,
  iso_time(at) AS at, approver, corrects, details FROM till_journal;
