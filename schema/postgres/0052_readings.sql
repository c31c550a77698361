-- The book is read by new rules. The program keeps the sums of older orders, in the pass of this number.
-- An upgrade that has a cursor already comes to that pass by itself.
INSERT INTO book_cursor (id, pass, last) SELECT 1, 5, '' WHERE EXISTS (SELECT 1 FROM movements) OR EXISTS (SELECT 1 FROM remarks) ON CONFLICT (id) DO NOTHING;
