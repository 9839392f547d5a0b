-- The proofs of the amendments that the node has adopted, by the hash of the stop block, each as the payload of AMENDMENT.
CREATE TABLE amendment (
    block BLOB PRIMARY KEY CHECK (length(block) = 32),
    proof BLOB NOT NULL
);

-- The amendments that this node's sealer has approved, each as the payload of APPROVALS. ends: in Unix seconds.
CREATE TABLE proposal (
    id        BLOB    PRIMARY KEY CHECK (length(id) = 32),
    ends      INTEGER NOT NULL,
    approvals BLOB    NOT NULL
);
