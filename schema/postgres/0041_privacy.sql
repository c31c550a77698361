-- The role metrics, for tokens, and the customers whom `comanda forget` has begun to erase.

ALTER TABLE tokens DROP CONSTRAINT tokens_role, ADD CONSTRAINT tokens_role CHECK (role IN ('view', 'operate', 'send', 'cashier', 'metrics'));

CREATE TABLE forgettings (
  digest  text COLLATE "C" NOT NULL PRIMARY KEY
);
