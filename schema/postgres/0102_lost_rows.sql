-- Steps that have lost their rows in comanda_tx_results. The schema for SQLite explains these columns.
ALTER TABLE run_steps ADD COLUMN tx_row text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE runs ADD COLUMN has_lost_row bigint NOT NULL DEFAULT 0;
