-- The step of a file explains the table and the columns.
CREATE TABLE rechecks (
  order_id  text COLLATE "C" NOT NULL PRIMARY KEY,
  movement  bigint NOT NULL,
  age_ms    bigint NOT NULL,
  misses    bigint NOT NULL,
  due_at    bigint
);
CREATE INDEX rechecks_due ON rechecks (due_at) WHERE due_at IS NOT NULL;

ALTER TABLE sales ADD COLUMN outline text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE refund_news ADD COLUMN asked bigint NOT NULL DEFAULT 0;

INSERT INTO book_cursor (id, pass, last) SELECT 1, 4, '' WHERE EXISTS (SELECT 1 FROM movements) ON CONFLICT (id) DO NOTHING;
