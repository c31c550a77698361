-- What is read before a refund is sent. The step of a file explains the columns.

CREATE TABLE garbled_lists (
  ticket_id bigint NOT NULL PRIMARY KEY,
  since     bigint NOT NULL,
  state     text COLLATE "C" NOT NULL,
  CONSTRAINT garbled_lists_state CHECK (state IN ('tried', 'asked', 'waived'))
);

CREATE TABLE record_reads (
  ticket_id   bigint NOT NULL PRIMARY KEY,
  claim_token text COLLATE "C" NOT NULL,
  source      text COLLATE "C" NOT NULL,
  order_id    text COLLATE "C" NOT NULL,
  state       text COLLATE "C" NOT NULL,
  CONSTRAINT record_reads_state CHECK (state IN ('wanted', 'reading', 'read', 'failed'))
);
CREATE INDEX record_reads_open ON record_reads (source, state) WHERE state IN ('wanted', 'reading');

CREATE TABLE read_troubles (
  kind    text COLLATE "C" NOT NULL,
  name    text COLLATE "C" NOT NULL,
  cause   text COLLATE "C" NOT NULL,
  detail  text COLLATE "C" NOT NULL,
  since   bigint NOT NULL,
  last_at bigint NOT NULL,
  PRIMARY KEY (kind, name),
  CONSTRAINT read_troubles_cause CHECK (kind = 'target' AND cause IN ('denied', 'no list') OR kind = 'source' AND cause IN ('failed', 'late'))
);

ALTER TABLE sources ADD COLUMN records text COLLATE "C" NOT NULL DEFAULT '';
