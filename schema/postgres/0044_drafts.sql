-- A draft is a transaction that was worked out without the write lock, and is sent with the results that it expects.

CREATE FUNCTION overtaken() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN RAISE 'another write came first, so comanda repeats this one; nothing is wrong' USING ERRCODE = 'CM001'; END $$;

-- Joins a JSON array of texts and of sequence numbers, which count from the last one before the draft.
CREATE FUNCTION numbered(pieces text) RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
  RETURN (SELECT string_agg(CASE WHEN place % 2 = 1 THEN piece ELSE (current_setting('comanda.seq')::bigint + piece::bigint)::text END, '' ORDER BY place)
    FROM jsonb_array_elements_text(pieces::jsonb) WITH ORDINALITY AS p (piece, place));
END $$;
