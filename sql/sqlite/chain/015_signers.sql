-- The records of signers on the best chain. Those from before a network has the rule mean nothing, so earlier blocks are not searched.
CREATE TABLE signer_record (
    address  BLOB    NOT NULL,                                   -- the payer
    height   INTEGER NOT NULL,
    position INTEGER NOT NULL,
    signers  BLOB    NOT NULL,                                   -- the threshold in one byte, and the keys
    PRIMARY KEY (address, height)
) WITHOUT ROWID;

CREATE INDEX signer_record_height ON signer_record (height);
