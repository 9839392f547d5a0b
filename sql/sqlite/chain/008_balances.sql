-- The unspent outputs of the address after the transaction: their sum in units, big-endian without leading zeros because it can exceed
-- 64 bits, and their number. NULL in rows of older versions, until the node has completed them while it runs.
ALTER TABLE history ADD COLUMN balance BLOB;
ALTER TABLE history ADD COLUMN outputs INTEGER;

-- The same of all addresses after the block; only in the rows of the block's last transaction.
ALTER TABLE history ADD COLUMN supply BLOB;
ALTER TABLE history ADD COLUMN supply_outputs INTEGER;
