-- An output of amount 0 only carries data, such as a mark or a reference. Its 32 bytes stay in its own row, and the history omits it.
-- Stored rows stay as they are: data is NULL in them, so they keep their owners and their history.
ALTER TABLE output ADD COLUMN data BLOB;

DROP INDEX output_amount;
CREATE INDEX output_amount ON output (owner_id, amount) WHERE spent_height IS NULL AND data IS NULL;

DROP VIEW coin;
CREATE VIEW coin AS
SELECT (SELECT txid FROM output f WHERE f.id = c.id - c.position) AS txid, c.position, c.amount, w.address, c.height, c.is_coinbase,
    c.spent_height, c.id, c.prefix
FROM output c JOIN owner w ON w.id = c.owner_id WHERE c.data IS NULL;
