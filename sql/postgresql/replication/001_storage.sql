-- The table has no primary key. Without an identity, PostgreSQL refuses to change its rows while a publication includes the table.
ALTER TABLE OrleansStorage REPLICA IDENTITY FULL;
