-- The proofs of the amendments that the node has adopted, by the hash of the stop block, each as the payload of AMENDMENT.
CREATE TABLE amendment (
    block bytea PRIMARY KEY CHECK (length(block) = 32),
    proof bytea NOT NULL
);

-- The amendments that this node's sealer has approved, each as the payload of APPROVALS. ends: in Unix seconds.
CREATE TABLE proposal (
    id        bytea  PRIMARY KEY CHECK (length(id) = 32),
    ends      bigint NOT NULL,
    approvals bytea  NOT NULL
);
