-- The point of sale: the journal of all tills, their cash drawers, and their settings.

-- Every act at a till. It names no customer: the order or the entry in credit_entries does.
CREATE TABLE till_journal (
  seq         INTEGER NOT NULL PRIMARY KEY,
  -- payment: of debt; unpayment: its reversal; float, in, out: cash in the drawer; no_sale: the drawer was only opened;
  -- void: goods that were rung up and not sold; delivery: goods that were received
  kind        TEXT    NOT NULL
              CONSTRAINT till_journal_kind CHECK (
                kind IN ('sale', 'return', 'payment', 'unpayment', 'float', 'in', 'out', 'closing', 'no_sale', 'void', 'correction', 'delivery')
              ),
  act_id      TEXT    NOT NULL, -- the caller's idempotency key
  digest      TEXT    NOT NULL, -- of the request
  series      TEXT    NOT NULL, -- till_series.series
  n           INTEGER NOT NULL CONSTRAINT till_journal_n CHECK (n > 0), -- its number within kind and series
  till        TEXT    NOT NULL,
  drawer      INTEGER NOT NULL, -- the seq of the act that opened the drawer; 0 for an act without cash while none is open.
                                -- A correction has that of the act that it corrects. An unpayment has 0 after its payment's closing.
  order_id    TEXT    NOT NULL, -- of a sale or a return
  currency    TEXT    NOT NULL,
  total       TEXT    NOT NULL,
  rounding    TEXT    NOT NULL, -- the payments add up to total plus rounding
  change      TEXT    NOT NULL, -- the cash handed back
  line_items  TEXT    NOT NULL, -- JSON
  payments    TEXT    NOT NULL, -- JSON
  closing     TEXT    NOT NULL, -- JSON, or ''
  note        TEXT    NOT NULL,
  who         TEXT    NOT NULL,
  at          INTEGER NOT NULL,
  approver    TEXT    NOT NULL DEFAULT '', -- the owner who allowed an act beyond the cashier's rights
  corrects    TEXT    NOT NULL DEFAULT '', -- of a correction: its subject, a colon, and that subject's key
  details     TEXT    NOT NULL DEFAULT '', -- JSON, or ''
  CONSTRAINT till_journal_once UNIQUE (kind, act_id),
  CONSTRAINT till_journal_number UNIQUE (kind, series, n)
) STRICT;

-- The acts of one kind in a period.
CREATE INDEX till_journal_kind_at ON till_journal (kind, at);

-- The acts of a drawer in order.
CREATE INDEX till_journal_drawer ON till_journal (drawer, seq);

-- The returns of a sale.
CREATE INDEX till_journal_returns ON till_journal (order_id) WHERE kind = 'return';

-- The corrections of one subject, in order.
CREATE INDEX till_journal_corrections ON till_journal (corrects, seq) WHERE kind = 'correction';

-- The closings of a till in order, by which cash is followed from shift to shift.
CREATE INDEX till_journal_closings ON till_journal (till, currency, seq) WHERE kind = 'closing';

-- An act is never deleted.
CREATE TRIGGER till_journal_no_delete BEFORE DELETE ON till_journal
BEGIN
  SELECT RAISE(ABORT, 'till_journal is append-only');
END;

-- An act never changes.
CREATE TRIGGER till_journal_no_update BEFORE UPDATE ON till_journal
BEGIN
  SELECT RAISE(ABORT, 'till_journal is append-only');
END;

-- Each epoch numbers its receipts in its own random series, so that a restored copy does not repeat a printed number.
CREATE TABLE till_series (
  epoch   INTEGER NOT NULL PRIMARY KEY,
  series  TEXT    NOT NULL CONSTRAINT till_series_once UNIQUE
) STRICT;

-- A series is never deleted.
CREATE TRIGGER till_series_no_delete BEFORE DELETE ON till_series
BEGIN
  SELECT RAISE(ABORT, 'till_series is append-only');
END;

-- A series never changes.
CREATE TRIGGER till_series_no_update BEFORE UPDATE ON till_series
BEGIN
  SELECT RAISE(ABORT, 'till_series is append-only');
END;

-- The open cash drawers, each with the sums of its acts.
CREATE TABLE drawers (
  till       TEXT    NOT NULL,
  currency   TEXT    NOT NULL,
  id         INTEGER NOT NULL, -- as in till_journal.drawer
  opened_at  INTEGER NOT NULL,
  sums       TEXT    NOT NULL, -- JSON
  PRIMARY KEY (till, currency)
) STRICT, WITHOUT ROWID;

-- The sums of all tills for each quarter of an hour, so that a report need not read the journal.
CREATE TABLE till_totals (
  quarter   INTEGER NOT NULL, -- Unix milliseconds / 900,000
  currency  TEXT    NOT NULL,
  sums      TEXT    NOT NULL, -- JSON
  PRIMARY KEY (quarter, currency)
) STRICT, WITHOUT ROWID;

-- The settings that all tills share.
CREATE TABLE till_settings (
  id                  INTEGER NOT NULL PRIMARY KEY CONSTRAINT till_settings_one CHECK (id = 1),
  cash_step           TEXT    NOT NULL,            -- cash is rounded to this; '0' for no rounding
  costs               TEXT    NOT NULL DEFAULT ''  -- how the shop enters costs; '' until it has chosen
                      CONSTRAINT till_settings_costs CHECK (costs IN ('', 'with tax', 'without tax')),
  new_customer_limit  TEXT    NOT NULL DEFAULT '0' -- the credit limit of a customer who is added at a till
) STRICT;

-- The receipt printer of each till that has one.
CREATE TABLE till_printers (
  till        TEXT    NOT NULL PRIMARY KEY,
  address     TEXT    NOT NULL, -- HOST:PORT, or the path of a USB printer
  line_width  INTEGER NOT NULL  -- in characters
              CONSTRAINT till_printers_width CHECK (line_width IN (32, 42, 48)),
  cuts        INTEGER NOT NULL,
  drawer_pin  INTEGER NOT NULL  -- 0 without a cash drawer
              CONSTRAINT till_printers_pin CHECK (drawer_pin IN (0, 2, 5))
) STRICT, WITHOUT ROWID;

-- How the shop appears on receipts. It is in the database so that every process and backup has it.
CREATE TABLE letterhead (
  id        INTEGER NOT NULL PRIMARY KEY CONSTRAINT letterhead_one CHECK (id = 1),
  name      TEXT    NOT NULL,
  note      TEXT    NOT NULL, -- lines below the name, such as the address
  language  TEXT    NOT NULL, -- a BCP 47 tag; '' follows the console
  paper     TEXT    NOT NULL  -- a full page, or a roll's width in mm
            CONSTRAINT letterhead_paper CHECK (paper IN ('page', '80', '58')),
  logo      BLOB,
  tax_id    TEXT    NOT NULL DEFAULT ''
) STRICT;
