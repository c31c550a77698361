-- Reconciliation with a gateway's statement.

-- The refunds of a period. The ledger is never pruned, and deliveries write nothing here.
CREATE INDEX ledger_refunded_at ON ledger (created_at) WHERE effect_type = 'refund' OR effect_type = 'part_refund';

-- A person's choice of columns for the statements with one header. No row of a statement is kept.
CREATE TABLE statement_layouts (
  header_sha256  TEXT NOT NULL PRIMARY KEY,
  layout         TEXT NOT NULL -- JSON
) STRICT, WITHOUT ROWID;
