-- Prepares a detached lock for its release by an instance that keeps no copies. Every version empties the queue when it
-- releases a record of kind w, and copies.lua notices that.
-- KEYS: record, queue, entries
-- ARGV: attempt
local record = pcall('GET', KEYS[1])
if type(record) ~= 'string' or not is_held_by(record, ARGV[1]) then return 'N' end
-- Redis permits this write at maxmemory, and then permits SET.
call('PERSIST', KEYS[2])
call('SET', KEYS[1], '1w' .. sub(record, 3), 'KEEPTTL')
return 'Detached'
