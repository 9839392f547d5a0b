-- An output of amount 0 only carries data, such as a mark or a reference. Its 32 bytes stay in its own row, and the history omits it.
-- Stored rows stay as they are: data is NULL in them, so they keep their owners and their history.
ALTER TABLE output ADD COLUMN data bytea;

SET LOCAL maintenance_work_mem = '256MB';
DROP INDEX output_amount;
CREATE INDEX output_amount ON output (owner_id, amount, sort_key) WHERE spent_height IS NULL AND data IS NULL;

CREATE OR REPLACE VIEW coin AS
SELECT m.txid, c.id & 1048575 AS position, c.amount, w.address, m.height, m.is_coinbase, c.spent_height, c.owner_id
FROM output c LEFT JOIN maker m ON m.id = c.id >> 20 LEFT JOIN owner w ON w.id = c.owner_id WHERE c.data IS NULL;
