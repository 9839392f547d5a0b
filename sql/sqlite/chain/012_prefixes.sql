-- From this version on, output.prefix has the first 6 bytes of the txid instead of 8, like the index output_txid.
DROP INDEX output_owner;
UPDATE output SET prefix = substr(prefix, 1, 6) WHERE prefix IS NOT NULL;
CREATE INDEX output_owner ON output (owner_id, prefix) WHERE spent_height IS NULL;
