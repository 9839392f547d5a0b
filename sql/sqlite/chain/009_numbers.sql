-- Stores each address and each txid once. All other rows, and the indexes, name them by a number of a few bytes.
DROP INDEX coin_owner;
DROP INDEX coin_amount;
DROP INDEX history_address;

-- Every address that a block has paid.
CREATE TABLE owner (
    id      INTEGER PRIMARY KEY,
    address BLOB    NOT NULL UNIQUE
);

-- Every output of the best chain. Those of one transaction have consecutive ids.
CREATE TABLE output (
    id           INTEGER PRIMARY KEY,
    position     INTEGER NOT NULL,
    txid         BLOB,                                           -- only at position 0
    prefix       BLOB,                                           -- the first 8 bytes of the txid; NULL once it is spent
    owner_id     INTEGER NOT NULL,
    amount       INTEGER NOT NULL,                               -- units
    height       INTEGER NOT NULL,                               -- of its block
    is_coinbase  INTEGER NOT NULL,
    spent_height INTEGER                                         -- NULL while it is unspent
);

-- The rows of the history.
CREATE TABLE entry (
    height         INTEGER NOT NULL,
    position       INTEGER NOT NULL,
    owner_id       INTEGER NOT NULL,
    output_id      INTEGER NOT NULL,                             -- the first output of the transaction, which has the txid
    received       INTEGER NOT NULL,
    sent           INTEGER NOT NULL,
    balance        BLOB,
    outputs        INTEGER,
    supply         BLOB,
    supply_outputs INTEGER,
    PRIMARY KEY (height, position, owner_id)
) WITHOUT ROWID;

INSERT OR IGNORE INTO owner (address) SELECT address FROM coin;

-- The rows keep the order of the old table, so nothing has to be sorted.
INSERT INTO output (position, txid, prefix, owner_id, amount, height, is_coinbase, spent_height)
SELECT position, iif(position = 0, txid, NULL), iif(spent_height IS NULL, substr(txid, 1, 8), NULL), (SELECT id FROM owner WHERE address = coin.address),
       amount, height, is_coinbase, spent_height
FROM coin ORDER BY txid, position;
DROP TABLE coin;

-- Finds a transaction. Queries compare the whole txid too.
CREATE INDEX output_txid ON output (substr(txid, 1, 6)) WHERE txid IS NOT NULL;

INSERT INTO entry
SELECT y.height, y.position, w.id, f.id, y.received, y.sent, y.balance, y.outputs, y.supply, y.supply_outputs
FROM history y
CROSS JOIN owner w ON w.address = y.address
CROSS JOIN output f INDEXED BY output_txid ON substr(f.txid, 1, 6) = substr(y.txid, 1, 6) AND +f.txid = y.txid AND f.txid IS NOT NULL;
DROP TABLE history;

-- What an address owns: in the order in which it is listed, and in which a payment spends it.
CREATE INDEX output_owner ON output (owner_id, prefix) WHERE spent_height IS NULL;
CREATE INDEX output_amount ON output (owner_id, amount) WHERE spent_height IS NULL;
CREATE INDEX entry_owner ON entry (owner_id, height, position);

-- The tables as PostgreSQL has them, for the queries that both databases share. SQLite skips a left join whose columns a query does not use.
CREATE VIEW coin AS
SELECT (SELECT txid FROM output f WHERE f.id = c.id - c.position) AS txid, c.position, c.amount, w.address, c.height, c.is_coinbase, c.spent_height, c.id, c.prefix
FROM output c JOIN owner w ON w.id = c.owner_id;

CREATE VIEW history AS
SELECT y.height, y.position, w.address, (SELECT txid FROM output f WHERE f.id = y.output_id) AS txid, y.received, y.sent, y.balance, y.outputs, y.supply, y.supply_outputs
FROM entry y LEFT JOIN owner w ON w.id = y.owner_id;
