-- Boxes that report their orders to a centre. The file's step explains the columns.

CREATE TABLE forwarding (
  id           bigint NOT NULL PRIMARY KEY CONSTRAINT forwarding_one_row CHECK (id = 1),
  last_report  bigint NOT NULL,
  made_at      bigint NOT NULL,
  open_key     text COLLATE "C" NOT NULL,
  restored     bigint NOT NULL,
  past         bigint NOT NULL
);

CREATE TABLE forward_due (
  number  bigint NOT NULL PRIMARY KEY
);

CREATE TABLE boxes (
  name         text COLLATE "C" NOT NULL PRIMARY KEY CONSTRAINT boxes_name CHECK (length(name) BETWEEN 1 AND 40),
  secret       bytea CONSTRAINT boxes_secret_once UNIQUE,
  shop         text COLLATE "C" NOT NULL DEFAULT '',
  heard_at     bigint,
  last_report  bigint NOT NULL DEFAULT 0,
  last_key     text COLLATE "C" NOT NULL DEFAULT '',
  last_answer  text COLLATE "C" NOT NULL DEFAULT '',
  unsent       bigint NOT NULL DEFAULT 0
);

CREATE TABLE box_orders (
  order_id    text COLLATE "C" NOT NULL PRIMARY KEY,
  box         text COLLATE "C" NOT NULL,
  decided_at  bigint NOT NULL,
  state       text COLLATE "C" NOT NULL,
  restored    bigint NOT NULL,
  facts       text COLLATE "C" NOT NULL,
  CONSTRAINT box_orders_id CHECK (substr(order_id, 1, length(box) + 1) = box || ':')
);
CREATE INDEX box_orders_time ON box_orders (decided_at, order_id);
CREATE INDEX box_orders_box ON box_orders (box, decided_at, order_id);
CREATE INDEX box_orders_state ON box_orders (state, decided_at, order_id);

CREATE TABLE box_totals (
  quarter   bigint NOT NULL,
  box       text COLLATE "C" NOT NULL,
  currency  text COLLATE "C" NOT NULL,
  kind      text COLLATE "C" NOT NULL,
  n         bigint NOT NULL,
  high      bigint NOT NULL,
  low       bigint NOT NULL,
  PRIMARY KEY (quarter, box, currency, kind)
);
