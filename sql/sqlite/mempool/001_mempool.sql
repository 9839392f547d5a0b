-- Transactions that wait for a block, in the order of their arrival. The node keeps the number of each txid in memory: with an index, each
-- transaction would change a page of its own.
CREATE TABLE mempool (
    number   INTEGER PRIMARY KEY,
    txid     BLOB    NOT NULL,
    received INTEGER NOT NULL,                                   -- unix milliseconds
    is_local INTEGER NOT NULL,                                   -- from a client of this node
    bytes    BLOB    NOT NULL
);
