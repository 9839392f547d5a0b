-- The tables of the sample service. A payee is {"Address": "48ec...", "Amount": 150000000, "Reference": "INV-42"}.
-- The keys have the collation "C", because an index in the operating system's order of text can miss rows when that order changes.
CREATE TABLE outbox (id text COLLATE "C" PRIMARY KEY, payee jsonb NOT NULL, due timestamptz NOT NULL DEFAULT now(), txid text, fee bigint);
CREATE TABLE books (output text COLLATE "C" PRIMARY KEY, reference text, amount bigint NOT NULL);
CREATE TABLE follower AS SELECT '0' AS position;
CREATE TABLE network AS SELECT NULL::text AS genesis;
