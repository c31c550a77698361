-- The sales that their shop has last told as unpaid, by their age.
CREATE INDEX sales_unpaid ON sales (source, paid_at) WHERE instr(sale, '"unpaid":true') > 0;

-- The book no longer asks about an order that was never paid. The program drops such questions, in the pass of this number.
-- An upgrade that has a cursor already comes to that pass by itself.
INSERT INTO book_cursor (id, pass, last) SELECT 1, 6, '' WHERE EXISTS (SELECT 1 FROM questions) ON CONFLICT (id) DO NOTHING;
