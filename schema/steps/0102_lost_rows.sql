-- What is known of a done step's row in the application's table comanda_tx_results: see store/internal/runs/lost_rows.go.
ALTER TABLE run_steps ADD COLUMN tx_row TEXT NOT NULL DEFAULT '';

-- Set on the root of a tree in which a step has lost that row. It holds back every step of the tree.
ALTER TABLE runs ADD COLUMN has_lost_row INTEGER NOT NULL DEFAULT 0;
