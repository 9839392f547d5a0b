-- The certificate, with its private key, by which silos without TLS files prove themselves to each other. The first silo stores it.
-- Backups leave out the rows of the tables whose names begin like this one's.
CREATE TABLE OrleansMembershipCertificate (
    Id     integer NOT NULL PRIMARY KEY CHECK (Id = 1),
    Pkcs12 bytea   NOT NULL
);
