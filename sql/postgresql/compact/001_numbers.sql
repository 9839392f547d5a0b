-- Replaces the tables coin and history by ones that store each address and each txid once, and name them by numbers elsewhere.
-- Silos before version 0.3.0 cannot write these. So the script runs only on an empty database, or when an operator asks for it.
LOCK TABLE coin, history;
SET LOCAL work_mem = '64MB';
SET LOCAL maintenance_work_mem = '256MB';

-- Every address that a block has paid.
CREATE TABLE owner (
    id      bigint NOT NULL,
    address bytea  NOT NULL
);

-- Every transaction of the best chain.
CREATE TABLE maker (
    id          bigint  NOT NULL,
    height      integer NOT NULL,                                -- of its block
    is_coinbase boolean NOT NULL,
    txid        bytea   NOT NULL
);

-- Every output of the best chain. No block has room for 2^20 of them.
CREATE TABLE output (
    id           bigint  NOT NULL,                               -- maker.id * 2^20 + its position in the transaction
    owner_id     bigint  NOT NULL,
    amount       bigint  NOT NULL,                               -- units
    sort_key     bigint,                                         -- NULL once it is spent
    spent_height integer                                         -- NULL while it is unspent
);

-- Orders outputs by the first 43 bits of their txids, and then by their positions.
CREATE FUNCTION sort_key_of(txid bytea, place bigint) RETURNS bigint LANGUAGE sql STABLE AS $$
    SELECT (CAST(CAST('x' || encode(substring(txid FOR 6), 'hex') AS bit(43)) AS bigint) << 20) + least(place, 1048575)
$$;

-- The rows of the history. The columns are in the order that needs no padding.
CREATE TABLE entry (
    height         integer NOT NULL,
    position       integer NOT NULL,
    owner_id       bigint  NOT NULL,
    maker_id       bigint  NOT NULL,
    received       bigint  NOT NULL,
    sent           bigint  NOT NULL,
    outputs        bigint,
    supply_outputs bigint,
    balance        bytea,
    supply         bytea
);

INSERT INTO owner SELECT row_number() OVER (), address FROM (SELECT DISTINCT address FROM coin) AS paid;
INSERT INTO maker SELECT row_number() OVER (ORDER BY height), height, is_coinbase, txid FROM coin WHERE position = 0;
ANALYZE owner, maker;

INSERT INTO output
SELECT (m.id << 20) + c.position, w.id, c.amount, CASE WHEN c.spent_height IS NULL THEN sort_key_of(txid, c.position) END, c.spent_height
FROM coin c JOIN maker m USING (txid) JOIN owner w USING (address) ORDER BY 1;

-- This drops the rows of blocks that version 0.1.0 has undone, as the node would have done.
INSERT INTO entry
SELECT y.height, y.position, w.id, m.id, y.received, y.sent, y.outputs, y.supply_outputs, y.balance, y.supply
FROM history y JOIN maker m USING (txid) JOIN owner w USING (address) ORDER BY y.height, y.position;

DROP TABLE coin, history;

ALTER TABLE owner ADD PRIMARY KEY (id), ADD UNIQUE (address);
ALTER TABLE maker ADD PRIMARY KEY (id);
ALTER TABLE output ADD PRIMARY KEY (id);
CREATE INDEX maker_txid ON maker USING hash (txid);

-- To undo from a height on. Equal heights share an entry.
CREATE INDEX maker_height ON maker (height);
CREATE INDEX output_spent ON output (spent_height) WHERE spent_height IS NOT NULL;

-- What an address owns: in the order in which it is listed, and in which a payment spends it.
CREATE INDEX output_owner ON output (owner_id, sort_key) WHERE spent_height IS NULL;
CREATE INDEX output_amount ON output (owner_id, amount, sort_key) WHERE spent_height IS NULL;

CREATE INDEX entry_place ON entry (height, position);
CREATE INDEX entry_owner ON entry (owner_id, height, position);
ANALYZE output, entry;

-- The former tables, for the queries that all layouts share. To find the rows of an address, compare owner_id.
CREATE VIEW coin AS
SELECT m.txid, c.id & 1048575 AS position, c.amount, w.address, m.height, m.is_coinbase, c.spent_height, c.owner_id
FROM output c LEFT JOIN maker m ON m.id = c.id >> 20 LEFT JOIN owner w ON w.id = c.owner_id;

CREATE VIEW history AS
SELECT height, position, (SELECT address FROM owner WHERE id = owner_id) AS address, (SELECT txid FROM maker WHERE id = maker_id) AS txid,
    received, sent, balance, outputs, supply, supply_outputs, owner_id
FROM entry;
