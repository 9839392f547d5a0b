-- The tables of the sample service. The keys have the collation "C", because an index in the operating system's order of text can miss
-- rows when that order changes. Give your own text keys that collation too.

-- The requests. A payer is the name of an account. A payee is {"Address": "48ec...", "Amount": 150000000, "Reference": "INV-42"}.
CREATE TABLE outbox (id text COLLATE "C" PRIMARY KEY, payer text, payee jsonb NOT NULL, due timestamptz NOT NULL DEFAULT now(),
    txid text, fee bigint, failure text);

-- The final payments and balances of all addresses, up to the position.
CREATE TABLE books (output text COLLATE "C" PRIMARY KEY, payer text NOT NULL, payee text NOT NULL, reference text, amount bigint NOT NULL);
CREATE TABLE balances (address text COLLATE "C" PRIMARY KEY, units bigint NOT NULL);
CREATE TABLE follower AS SELECT '-1' AS position;

CREATE TABLE network AS SELECT NULL::text AS genesis, NULL::text AS accounts;
