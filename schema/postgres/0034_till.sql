-- The till: articles with their stock, and the journal of all that happens at a drawer. Amounts and quantities are decimal text.

CREATE TABLE articles (
  sku          text COLLATE "C" NOT NULL PRIMARY KEY CONSTRAINT articles_sku CHECK (sku <> ''),
  sku_key      text COLLATE "C" NOT NULL,
  name         text COLLATE "C" NOT NULL CONSTRAINT articles_name CHECK (name <> ''),
  name_fold    text COLLATE "C" NOT NULL,
  barcodes     text COLLATE "C" NOT NULL,
  unit         text COLLATE "C" NOT NULL CONSTRAINT articles_unit CHECK (unit IN ('piece', 'kilo')),
  price        text COLLATE "C" NOT NULL,
  currency     text COLLATE "C" NOT NULL,
  tax_rate     text COLLATE "C" NOT NULL,
  minimum      text COLLATE "C" NOT NULL,
  archived     bigint NOT NULL,
  stock        text COLLATE "C" NOT NULL,
  low          bigint NOT NULL,
  counted_seq  bigint NOT NULL
);
CREATE INDEX articles_by_key  ON articles (sku_key);
CREATE INDEX articles_by_name ON articles (name_fold, archived);
CREATE INDEX articles_low     ON articles (name_fold) WHERE low = 1;

CREATE TABLE article_codes (
  code  text COLLATE "C" NOT NULL PRIMARY KEY,
  sku   text COLLATE "C" NOT NULL
);

CREATE TABLE stock_moves (
  seq        bigint NOT NULL PRIMARY KEY,
  move_key   text COLLATE "C" NOT NULL CONSTRAINT stock_moves_once UNIQUE,
  sku        text COLLATE "C" NOT NULL,
  kind       text COLLATE "C" NOT NULL CONSTRAINT stock_moves_kind CHECK (kind IN ('received', 'sold', 'returned', 'counted', 'lost')),
  quantity   text COLLATE "C" NOT NULL,
  change     text COLLATE "C" NOT NULL,
  cause_seq  bigint NOT NULL,
  order_id   text COLLATE "C" NOT NULL,
  note       text COLLATE "C" NOT NULL,
  who        text COLLATE "C" NOT NULL,
  at         bigint NOT NULL
);
CREATE INDEX stock_moves_sku ON stock_moves (sku, seq);

-- Each epoch numbers its paper in a series of its own, which is drawn at random.
CREATE TABLE till_series (
  epoch   bigint NOT NULL PRIMARY KEY,
  series  text COLLATE "C" NOT NULL CONSTRAINT till_series_once UNIQUE
);

-- Every act at a till. It names no customer: the order or the account's entry does.
CREATE TABLE till_journal (
  seq         bigint NOT NULL PRIMARY KEY,
  kind        text COLLATE "C" NOT NULL CONSTRAINT till_journal_kind CHECK (kind IN ('sale', 'return', 'payment', 'unpayment', 'float', 'in', 'out', 'closing')),
  act_id      text COLLATE "C" NOT NULL,
  digest      text COLLATE "C" NOT NULL,
  series      text COLLATE "C" NOT NULL,
  n           bigint NOT NULL CONSTRAINT till_journal_n CHECK (n > 0),
  till        text COLLATE "C" NOT NULL,
  drawer      bigint NOT NULL,
  order_id    text COLLATE "C" NOT NULL,
  currency    text COLLATE "C" NOT NULL,
  total       text COLLATE "C" NOT NULL,
  rounding    text COLLATE "C" NOT NULL,
  change      text COLLATE "C" NOT NULL,
  line_items  text COLLATE "C" NOT NULL,
  payments    text COLLATE "C" NOT NULL,
  closing     text COLLATE "C" NOT NULL,
  note        text COLLATE "C" NOT NULL,
  who         text COLLATE "C" NOT NULL,
  at          bigint NOT NULL,
  CONSTRAINT till_journal_once   UNIQUE (kind, act_id),
  CONSTRAINT till_journal_number UNIQUE (kind, series, n)
);
CREATE INDEX till_journal_kind_at ON till_journal (kind, at);
CREATE INDEX till_journal_drawer  ON till_journal (drawer, seq);
CREATE INDEX till_journal_returns ON till_journal (order_id) WHERE kind = 'return';

-- The drawers that are open, each with the sums of its rows in the journal.
CREATE TABLE drawers (
  till       text COLLATE "C" NOT NULL,
  currency   text COLLATE "C" NOT NULL,
  id         bigint NOT NULL,
  opened_at  bigint NOT NULL,
  sums       text COLLATE "C" NOT NULL,
  PRIMARY KEY (till, currency)
);

-- The sums of all tills for each quarter of an hour, so that a report reads no entries.
CREATE TABLE till_totals (
  quarter   bigint NOT NULL,
  currency  text COLLATE "C" NOT NULL,
  sums      text COLLATE "C" NOT NULL,
  PRIMARY KEY (quarter, currency)
);

CREATE TABLE till_settings (
  id         bigint NOT NULL PRIMARY KEY CONSTRAINT till_settings_one CHECK (id = 1),
  cash_step  text COLLATE "C" NOT NULL
);

CREATE VIEW articles_v AS SELECT sku, name, barcodes, unit, price, currency, tax_rate, minimum, archived, stock FROM articles;
CREATE VIEW stock_moves_v AS SELECT seq, move_key, sku, kind, quantity, change, order_id, note, who, iso_time(at) AS at FROM stock_moves;
CREATE VIEW till_journal_v AS SELECT seq, kind, act_id, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who,
  iso_time(at) AS at FROM till_journal;

CREATE TRIGGER stock_moves_no_delete BEFORE DELETE ON stock_moves FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER stock_moves_no_update BEFORE UPDATE ON stock_moves FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER till_journal_no_delete BEFORE DELETE ON till_journal FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER till_journal_no_update BEFORE UPDATE ON till_journal FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER till_series_no_delete BEFORE DELETE ON till_series FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER till_series_no_update BEFORE UPDATE ON till_series FOR EACH ROW EXECUTE FUNCTION append_only();

-- Another client can give a sale of the till no refund ticket. It needs no right to read the book for that.
CREATE FUNCTION no_till_refund() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT AS $$
BEGIN
  IF EXISTS (SELECT 1 FROM movements WHERE order_id = NEW.aggregate_id AND kind = 'payment' AND source = '(till)') THEN
    RAISE check_violation USING MESSAGE = 'this order was sold at the till, so its money goes back at the till';
  END IF;
  RETURN NEW;
END $$;
CREATE TRIGGER outbox_at_till BEFORE INSERT ON outbox FOR EACH ROW WHEN (NEW.seq = 0 AND NEW.effect_type IN ('issue_refund', 'part_refund')) EXECUTE FUNCTION no_till_refund();

ALTER TABLE letterhead DROP CONSTRAINT letterhead_paper, ADD CONSTRAINT letterhead_paper CHECK (paper IN ('page', '80', '58')),
  ADD COLUMN tax_id text COLLATE "C" NOT NULL DEFAULT '';
