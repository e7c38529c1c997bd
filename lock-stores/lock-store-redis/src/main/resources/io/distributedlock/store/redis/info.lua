-- Tells of the server that has a key: clients of a Cluster find it for a script, but not for INFO. Changes nothing.
-- KEYS: a record
-- Returns: the text of INFO
return { redis.call('INFO', 'all') }
