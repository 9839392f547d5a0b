-- The tables of the sample service. The keys have the collation "C", because an index in the operating system's order of text can miss
-- rows when that order changes. Give your own text keys that collation too.

-- Ids and names have one spelling. Wallets trim ids and join their accents, and a URL changes some characters of a name.
-- Without blanks, no id can be that of a top-up, which is "top-up NUMBER ID". The wallets use the ids with bloom: and #rest themselves.
CREATE DOMAIN request_id AS text COLLATE "C"
    CONSTRAINT "an id has 1 to 150 characters of A-Z a-z 0-9 _ . @ + = : / # -" CHECK (VALUE ~ '^[A-Za-z0-9_.@+=:/#-]{1,150}$')
    CONSTRAINT "an id must not begin with bloom: or contain #rest" CHECK (VALUE !~ '^bloom:|#rest');
CREATE DOMAIN account_name AS text COLLATE "C"
    CONSTRAINT "a name has 1 to 150 characters of A-Z a-z 0-9 _ . @ + = -" CHECK (VALUE ~ '^[A-Za-z0-9_.@+=-]{1,150}$');

-- The requests. You write the first four columns, and never change the first three.
CREATE TABLE outbox (
    id request_id PRIMARY KEY,
    payer account_name,     -- NULL for the service's own key
    payee jsonb NOT NULL    -- {"Address": "48eC...", "Amount": 150000000, "Reference": "INV-42"}
        CONSTRAINT "a payee has only Address, Amount, Reference and Network"
        CHECK (payee - ARRAY['Address', 'Amount', 'Reference', 'Network'] = '{}'),
    deadline timestamptz NOT NULL DEFAULT now() + '1 minute',
    state text NOT NULL DEFAULT 'open' CHECK (state IN ('open', 'cancelling', 'paid', 'cancelled', 'failed')),
    txid text,
    fee bigint,
    cause text,             -- why the request is given up
    failure text,           -- why the last attempt has not ended it
    attempts int NOT NULL DEFAULT 0,
    due timestamptz NOT NULL DEFAULT now());
CREATE INDEX ON outbox (least(attempts, 1), due) WHERE state IN ('open', 'cancelling');

-- The final payments and balances of all addresses, up to the position.
CREATE TABLE books (output text COLLATE "C" PRIMARY KEY, payer text NOT NULL, payee text NOT NULL, reference text, amount bigint NOT NULL);
CREATE TABLE balances (address text COLLATE "C" PRIMARY KEY, units bigint NOT NULL);
CREATE TABLE follower AS SELECT '-1' AS position;

-- What the ids depend on: the network, a mark of the secret, and the address of the service's own key. The first start fills the row.
CREATE TABLE network AS SELECT NULL::text AS genesis, NULL::text AS accounts, NULL::text AS own;
