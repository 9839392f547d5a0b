-- The unspent outputs of the address after the transaction: their sum in units, big-endian without leading zeros because it can exceed
-- 64 bits, and their number. NULL in rows of older versions, until the node has completed them while it runs.
ALTER TABLE history ADD COLUMN balance BLOB;
ALTER TABLE history ADD COLUMN outputs INTEGER;

-- The same of all addresses after the block; only in the rows of the block's last transaction.
ALTER TABLE history ADD COLUMN supply BLOB;
ALTER TABLE history ADD COLUMN supply_outputs INTEGER;

-- Each entry of these repeats the txid. A reorganisation finds the outputs by the transactions of the blocks that it undoes.
DROP INDEX coin_height;
DROP INDEX coin_spent;

-- What an address owns, in the order in which a payment spends it.
CREATE INDEX coin_amount ON coin (address, amount, txid, position) WHERE spent_height IS NULL;
