-- The tables of the sample service. A payee is {"Address": "48ec...", "Amount": 150000000, "Reference": "INV-42"}.
CREATE TABLE outbox (id text PRIMARY KEY, payee jsonb NOT NULL, due timestamptz NOT NULL DEFAULT now(), txid text, fee bigint);
CREATE TABLE books (output text PRIMARY KEY, reference text, amount bigint NOT NULL);
CREATE TABLE follower AS SELECT '0' AS position;
