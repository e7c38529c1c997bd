-- Several instances may start at the same moment.
SELECT pg_advisory_xact_lock(7325453);

-- No CHECK (stock >= 0) and no UNIQUE (product_id, user_id): nothing here may hide what a
-- missing lock does. Only the fence column guards, for those who show a token before they read.
CREATE TABLE IF NOT EXISTS product (
  id            text    PRIMARY KEY,
  stock         integer NOT NULL,
  initial_stock integer NOT NULL,
  fence         bigint  NOT NULL DEFAULT 0
);

CREATE TABLE IF NOT EXISTS purchase (
  id         bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  product_id text        NOT NULL,
  user_id    text        NOT NULL,
  token      bigint,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp()
);

CREATE INDEX IF NOT EXISTS purchase_by_buyer ON purchase (product_id, user_id);

-- fencing: the highest token of each lock
CREATE TABLE IF NOT EXISTS fence (
  name  text   PRIMARY KEY,
  token bigint NOT NULL
);

-- flashsale
CREATE TABLE IF NOT EXISTS sale_shard (
  sale   text,
  number integer,
  stock  integer NOT NULL,
  PRIMARY KEY (sale, number)
);

CREATE TABLE IF NOT EXISTS sale_allotment (
  id       bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  sale     text        NOT NULL,
  shard    integer     NOT NULL,
  items    integer     NOT NULL,
  taken_at timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE IF NOT EXISTS sale_order (
  sale      text,
  buyer     text,
  allotment bigint,
  PRIMARY KEY (sale, buyer)
);

-- account
CREATE TABLE IF NOT EXISTS account (
  id      text   PRIMARY KEY,
  balance bigint NOT NULL
);

-- saga
CREATE TABLE IF NOT EXISTS article (
  id    text    PRIMARY KEY,
  stock integer NOT NULL,
  price bigint  NOT NULL
);

CREATE TABLE IF NOT EXISTS saga (
  id         text        PRIMARY KEY,
  article    text        NOT NULL,
  account    text        NOT NULL,
  country    text        NOT NULL,
  price      bigint      NOT NULL,
  state      text        NOT NULL,
  failure    text,
  resumed    integer     NOT NULL DEFAULT 0,
  touched_at timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE IF NOT EXISTS saga_order (
  id      bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  saga    text   NOT NULL,
  article text   NOT NULL,
  account text   NOT NULL,
  price   bigint NOT NULL
);

-- transfer
CREATE TABLE IF NOT EXISTS transfer_audit (
  id          text        PRIMARY KEY,
  user_id     text        NOT NULL,
  payer       text        NOT NULL,
  payee       text        NOT NULL,
  amount      bigint      NOT NULL,
  result      text        NOT NULL,
  waited_ms   bigint      NOT NULL,
  payer_token bigint      NOT NULL,
  payee_token bigint      NOT NULL,
  created_at  timestamptz NOT NULL DEFAULT now()
);

-- doublesubmit. In an application of yours: UNIQUE (user_id, request_id).
CREATE TABLE IF NOT EXISTS submitted_order (
  order_id   bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  user_id    text        NOT NULL,
  request_id text        NOT NULL,
  article    text        NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now()
);

-- catalog
CREATE TABLE IF NOT EXISTS catalog_product (
  id      text   PRIMARY KEY,
  price   bigint NOT NULL,
  version bigint NOT NULL DEFAULT 0
);

-- statistics. In an application of yours: PRIMARY KEY (day).
CREATE TABLE IF NOT EXISTS daily_statistics (
  day    date   NOT NULL,
  orders bigint NOT NULL,
  buyers bigint NOT NULL
);

-- proof
CREATE TABLE IF NOT EXISTS sample_instance (
  port    integer     PRIMARY KEY,
  pid     bigint      NOT NULL,
  seen_at timestamptz NOT NULL
);

-- CREATE INDEX IF NOT EXISTS would lock the tables at each start, under instances that are at work.
DO $$ BEGIN
  IF to_regclass('saga_under_way') IS NULL THEN
    CREATE INDEX saga_under_way ON saga (touched_at) WHERE state NOT IN ('COMPLETED', 'CANCELLED');
    CREATE INDEX sale_order_by_allotment ON sale_order (allotment) WHERE allotment IS NOT NULL;
    CREATE INDEX transfer_by_payer ON transfer_audit (payer, created_at);
    CREATE INDEX submitted_order_by_request ON submitted_order (user_id, request_id);

    -- Something to try the routes with.
    INSERT INTO account VALUES ('ann', 100000), ('bob', 100000);
    INSERT INTO article VALUES ('lamp', 100, 2500);
    INSERT INTO catalog_product VALUES ('lamp', 2500);
  END IF;
END $$;
