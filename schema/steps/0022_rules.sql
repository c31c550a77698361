-- The [[rule]] tables of the server or relay that started last. They are kept here because any process may bring a moment about.
CREATE TABLE rules (
  moment  TEXT NOT NULL,
  ticket  TEXT NOT NULL,
  PRIMARY KEY (moment, ticket)
) STRICT, WITHOUT ROWID;
