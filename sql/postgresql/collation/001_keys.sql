-- Orders every text key by its bytes. The default order belongs to the operating system, and an index misses rows after it has changed.
-- If that has happened already, a key can have several rows. Only one of them stays: the newest, or the ban that ends last.
SET LOCAL enable_indexscan = off;
SET LOCAL enable_bitmapscan = off;

-- In the order in which silos lock them.
LOCK TABLE writer, ban, reputation, OrleansMembershipVersionTable, OrleansMembershipTable, OrleansStorage;

DELETE FROM ban WHERE ctid IN (SELECT ctid FROM ban EXCEPT (SELECT DISTINCT ON (address) ctid FROM ban ORDER BY address, until DESC));
DELETE FROM reputation WHERE ctid IN (
    SELECT ctid FROM reputation EXCEPT (SELECT DISTINCT ON (address) ctid FROM reputation ORDER BY address, scored DESC));
DELETE FROM writer WHERE ctid IN (SELECT ctid FROM writer EXCEPT (SELECT DISTINCT ON (name) ctid FROM writer ORDER BY name, epoch DESC));
DELETE FROM OrleansStorage WHERE ctid IN (
    SELECT ctid FROM (
        SELECT ctid, row_number() OVER (
            PARTITION BY GrainIdHash, GrainTypeHash, GrainIdN0, GrainIdN1, GrainTypeString, coalesce(GrainIdExtensionString, ''), ServiceId
            ORDER BY ModifiedOn DESC) AS place
        FROM OrleansStorage) AS numbered
    WHERE place > 1);

ALTER TABLE ban ALTER address TYPE text COLLATE "C";
ALTER TABLE reputation ALTER address TYPE text COLLATE "C";
ALTER TABLE writer ALTER name TYPE text COLLATE "C";
ALTER TABLE schema_version ALTER component TYPE text COLLATE "C";
ALTER TABLE OrleansQuery ALTER QueryKey TYPE text COLLATE "C";
ALTER TABLE OrleansMembershipVersionTable ALTER DeploymentId TYPE text COLLATE "C";
ALTER TABLE OrleansMembershipTable ALTER DeploymentId TYPE text COLLATE "C", ALTER Address TYPE text COLLATE "C";
ALTER TABLE OrleansStorage
    ALTER GrainTypeString TYPE text COLLATE "C", ALTER GrainIdExtensionString TYPE text COLLATE "C", ALTER ServiceId TYPE text COLLATE "C";
ALTER TABLE OrleansRemindersTable
    ALTER ServiceId TYPE text COLLATE "C", ALTER GrainId TYPE text COLLATE "C", ALTER ReminderName TYPE text COLLATE "C";
