-- The claim of every marked transaction of the best chain, with the transaction's place. Without the rule, a claim can have several rows.
CREATE TABLE claim (
    owner_id bigint  NOT NULL,                                   -- the payer
    height   integer NOT NULL,
    position integer NOT NULL,
    name     bytea   NOT NULL,
    PRIMARY KEY (name, owner_id, height, position)
);

-- The last block whose claims are in the table, on any branch. NULL before the first. A silo that does not know this script leaves both
-- behind, and the others add the missing claims before they read any.
ALTER TABLE tip ADD COLUMN claimed bytea CHECK (length(claimed) = 32);

UPDATE tip SET claimed = (
    SELECT h.hash FROM best_chain c JOIN header h ON h.id = c.header_id
    WHERE c.height = coalesce(
        (SELECT min(m.height) - 1 FROM output o JOIN maker m ON m.id = o.id >> 20
         WHERE o.id & 1048575 = 0 AND o.amount = 0 AND NOT m.is_coinbase),
        tip.height));

-- Each payment wrote random pages of this index, which only ordered a list.
DROP INDEX output_owner;
