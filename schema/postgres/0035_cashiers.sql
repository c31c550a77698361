-- The role cashier, for users and tokens.

ALTER TABLE accounts DROP CONSTRAINT accounts_role, ADD CONSTRAINT accounts_role CHECK (role IN ('view', 'operate', 'cashier'));
ALTER TABLE tokens DROP CONSTRAINT tokens_role, ADD CONSTRAINT tokens_role CHECK (role IN ('view', 'operate', 'send', 'cashier'));
