-- Each silo keeps its key in memory, so the key that all silos shared is deleted.
DROP TABLE OrleansMembershipCertificate;

-- The certificates by which silos without TLS files recognise each other. They are no secret. A silo stores its own before it joins.
CREATE TABLE OrleansMembershipCertificate (
    DeploymentId text        COLLATE "C" NOT NULL,
    Address      text        COLLATE "C" NOT NULL,
    Port         integer     NOT NULL,
    Generation   integer     NOT NULL,
    Certificate  bytea       NOT NULL,
    StoredOn     timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (DeploymentId, Address, Port, Generation)
);
