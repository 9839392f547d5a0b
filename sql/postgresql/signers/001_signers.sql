-- The records of signers on the best chain. Those from before a network has the rule mean nothing, so earlier blocks are not searched.
CREATE TABLE signer_record (
    height   integer NOT NULL,
    position integer NOT NULL,
    address  bytea   NOT NULL,                                   -- the payer
    signers  bytea   NOT NULL,                                   -- the threshold in one byte, and the keys
    PRIMARY KEY (address, height)
);

CREATE INDEX signer_record_height ON signer_record (height);
