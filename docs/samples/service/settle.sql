-- Marks the orders that the key has paid, after a restore of the service's database. docs/recovery.md has the steps before this one.
-- psql runs it, with the output of "bloom history KEY --statement" on its standard input. Running it again is harmless.
\set ON_ERROR_STOP on
BEGIN;
CREATE TEMPORARY TABLE statement (
    time text, block text, state text, kind text, address text, reference text COLLATE "C", txid text, amount numeric, balance numeric);
\copy statement FROM pstdin (FORMAT csv, HEADER, ENCODING 'UTF8')

DO $$ BEGIN
    IF NOT EXISTS (SELECT FROM statement) OR EXISTS (SELECT FROM statement WHERE kind = 'paid' AND state <> 'final') THEN
        RAISE 'the statement is empty, or has a payment that is not final, so nothing was settled';
    END IF;
END $$;

-- Orders that are newer than the backup get a row too, so that the outbox refuses them when they are entered again.
INSERT INTO outbox (id, payee, txid)
SELECT DISTINCT ON (reference) reference,
    jsonb_build_object('Address', address, 'Amount', trunc(-amount * 100000000), 'Reference', reference), txid
FROM statement WHERE kind = 'paid' AND reference <> ''
ON CONFLICT (id) DO UPDATE SET payee = excluded.payee, txid = excluded.txid WHERE outbox.txid IS NULL;
COMMIT;
