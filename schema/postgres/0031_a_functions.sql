-- Functions of SQLite, as far as the store's statements use them. TestFunctionsAgree compares them with the originals.

-- These two pass over NULL, unlike SQLite's.
CREATE FUNCTION min(bigint, bigint) RETURNS bigint IMMUTABLE RETURN least($1, $2);
CREATE FUNCTION max(bigint, bigint) RETURNS bigint IMMUTABLE RETURN greatest($1, $2);

CREATE FUNCTION instr(text, text) RETURNS integer IMMUTABLE RETURN strpos($1, $2);
CREATE FUNCTION hex(bytea) RETURNS text IMMUTABLE RETURN upper(encode($1, 'hex'));
CREATE FUNCTION quote(text) RETURNS text IMMUTABLE RETURN quote_nullable($1);
CREATE FUNCTION quote(bigint) RETURNS text IMMUTABLE RETURN coalesce($1::text, 'NULL');
CREATE FUNCTION last_insert_rowid() RETURNS bigint RETURN lastval();

CREATE FUNCTION unixepoch(text) RETURNS bigint LANGUAGE plpgsql STABLE STRICT SET timezone = 'UTC' AS $$
BEGIN
  RETURN CASE WHEN $1 ~ '^\d{4}-\d\d-\d\d' THEN floor(extract(epoch FROM $1::timestamptz)) END;
EXCEPTION WHEN data_exception THEN RETURN NULL;
END $$;

-- A plus before a column keeps the planner from using its index.
CREATE FUNCTION unindexed(text) RETURNS text IMMUTABLE RETURN $1 || '';
CREATE OPERATOR + (RIGHTARG = text, FUNCTION = unindexed);

-- Bytes as text. A last character that was cut off is dropped; with any other broken UTF-8 the bytes are escaped.
CREATE FUNCTION as_text(bytea) RETURNS text LANGUAGE plpgsql STABLE STRICT AS $$
BEGIN
  FOR cut IN 0..3 LOOP
    BEGIN
      RETURN convert_from(substr($1, 1, length($1) - cut), 'UTF8');
    EXCEPTION WHEN data_exception THEN NULL;
    END;
  END LOOP;
  RETURN encode($1, 'escape');
END $$;

-- JSON is read as json, never as jsonb, which would reorder keys and rewrite numbers. A path is '$' or '$.key'.

CREATE FUNCTION json_valid(text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE STRICT AS
  $$ BEGIN PERFORM $1::json; RETURN true; EXCEPTION WHEN data_exception OR statement_too_complex THEN RETURN false; END $$;

-- The value at a path. An escaped NUL or half a surrogate pair is dropped, since it would make the whole document unreadable.
CREATE FUNCTION json_at(doc text, path text) RETURNS json IMMUTABLE
  RETURN regexp_replace(doc, '(\\\\|\\ud[89ab]..\\ud[c-f]..)|\\u(?:0000|d[89a-f]..)', '\1', 'gi')::json #> string_to_array(substr(path, 3), '.');
CREATE OPERATOR -> (LEFTARG = text, RIGHTARG = text, FUNCTION = json_at);
CREATE FUNCTION json_extract(doc text, path text) RETURNS text IMMUTABLE RETURN json_at(doc, path) #>> '{}';

CREATE FUNCTION json_members(parent json) RETURNS TABLE (key text, value json) IMMUTABLE ROWS 5 BEGIN ATOMIC
  SELECT * FROM json_each(CASE json_typeof(parent) WHEN 'object' THEN parent END)
  UNION ALL SELECT (n - 1)::text, item FROM json_array_elements(CASE json_typeof(parent) WHEN 'array' THEN parent END) WITH ORDINALITY AS a (item, n);
END;

-- Without a path json_each reads a list of ids, with one any array or object.
CREATE FUNCTION json_each(text) RETURNS TABLE (value bigint) LANGUAGE sql IMMUTABLE AS
  $$ SELECT unnest(string_to_array(btrim($1, '[]'), ',')::bigint[]) $$;
CREATE FUNCTION json_each(doc text, path text) RETURNS TABLE (key text, value text, type text) IMMUTABLE STRICT ROWS 5 BEGIN ATOMIC
  SELECT m.key, m.value #>> '{}', json_typeof(m.value) FROM json_at(doc, path) AS parent, json_members(parent) AS m;
END;

-- The leaves of a document.
CREATE FUNCTION json_tree(doc text) RETURNS TABLE (fullkey text, atom text) IMMUTABLE STRICT BEGIN ATOMIC
  WITH RECURSIVE nodes (path, node) AS (SELECT '$', json_at(doc, '$')
    UNION ALL SELECT path || CASE json_typeof(node) WHEN 'array' THEN '[' || key || ']' ELSE '.' || key END, value FROM nodes, json_members(node))
  SELECT path, node #>> '{}' FROM nodes WHERE json_typeof(node) NOT IN ('object', 'array');
END;

-- An object with one member replaced, removed for NULL, or added if it is missing and may be.
CREATE FUNCTION json_with(doc text, path text, member json, may_add boolean) RETURNS text STABLE BEGIN ATOMIC
  WITH had AS (SELECT * FROM json_members(json_at(doc, '$'))), has (key, value) AS (
    SELECT key, CASE key WHEN substr(path, 3) THEN member ELSE value END FROM had
    UNION ALL SELECT substr(path, 3), member WHERE may_add AND substr(path, 3) NOT IN (SELECT key FROM had))
  SELECT CASE json_typeof(doc::json) WHEN 'object' THEN concat('{', string_agg(to_json(key)::text || ':' || value::text, ','), '}') ELSE doc END FROM has;
END;
CREATE FUNCTION json_set(text, text, text) RETURNS text STABLE RETURN json_with($1, $2, to_json($3), true);
CREATE FUNCTION json_remove(text, text) RETURNS text STABLE RETURN json_with($1, $2, NULL, false);
CREATE FUNCTION json_replace(text, text, text, text, json) RETURNS text STABLE RETURN json_with(json_with($1, $2, to_json($3), false), $4, $5, false);
CREATE FUNCTION json_add(text, text, text) RETURNS text STABLE RETURN json_set($1, '$.' || $2, $3);
CREATE AGGREGATE json_group_object(text, text) (SFUNC = json_add, STYPE = text, INITCOND = '{}');
