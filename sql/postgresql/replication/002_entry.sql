-- The table has no primary key. Without an identity, PostgreSQL refuses to delete its rows while a publication includes the table.
ALTER TABLE entry REPLICA IDENTITY FULL;
