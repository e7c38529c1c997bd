-- Writes a key again without changing it. From Redis 7.2, WAIT counts even a stalled replica unless a write precedes it.
-- KEYS: the server key
local state = redis.call('GET', KEYS[1])
if state then
  -- Redis permits this write at maxmemory, and then permits SET.
  redis.call('DEL', KEYS[1])
  redis.call('SET', KEYS[1], state)
end
return state and 'Y' or 'M'
