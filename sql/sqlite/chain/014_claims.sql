-- The claim of every marked transaction of the best chain, with the transaction's place. Without the rule, a claim can have several rows.
CREATE TABLE claim (
    name     BLOB    NOT NULL,
    owner_id INTEGER NOT NULL,                                   -- the payer
    height   INTEGER NOT NULL,
    position INTEGER NOT NULL,
    PRIMARY KEY (name, owner_id, height, position)
) WITHOUT ROWID;

-- The last block whose claims are in the table, on any branch. NULL before the first. A node adds the missing ones before it reads any.
ALTER TABLE tip ADD COLUMN claimed BLOB CHECK (length(claimed) = 32);

UPDATE tip SET claimed = (
    SELECT h.hash FROM best_chain c JOIN header h ON h.id = c.header_id
    WHERE c.height = coalesce((SELECT min(height) - 1 FROM output WHERE position = 0 AND amount = 0 AND NOT is_coinbase), tip.height));

-- Each payment wrote two random pages of this index, which only ordered a list. output.prefix stays: it reserves the space of spent_height.
DROP INDEX output_owner;
