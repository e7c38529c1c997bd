-- Runs the function 'script' on a server that evicts keys. Each record has a copy in a hash without a ttl, which the
-- volatile policies never evict. An evicted record is put back before the script can find its lock free.
-- A copy is the expiry time in milliseconds (13), followed by the record. A sorted set orders the copies by that time.
-- A second line can follow, which only instances of c8f33586 evaluate.
-- Last keys: the hash and the sorted set. Without them, the script updates copies but creates none, because a Cluster
-- cannot finish the migration of a slot if both nodes have a key.
-- Last argument: what the keys of the bucket begin with, a space, and the instance
local call, pcall, sub = redis.call, redis.pcall, string.sub
local base, instance = string.match(table.remove(ARGV), '^(%S+) (.*)$')
local records, copies, expiries = base .. 'l:', base .. 'copies', base .. 'expiries'
local may_create = KEYS[#KEYS] == expiries
if may_create then KEYS[#KEYS], KEYS[#KEYS - 1] = nil, nil end
local time = call('TIME')
local millis = time[1] * 1000 + math.floor(time[2] / 1000)
local MOST_DISCARDED = 256

local function read(...)
  local value = pcall(...)
  return type(value) == 'string' and value
end

local function key_of(kind, record_key) return base .. kind .. sub(record_key, #records + 1) end

local function put_back(key, copy)
  local left = tonumber(sub(copy, 1, 13)) - millis
  if left <= 0 or pcall('GET', key) then return end
  local record = string.match(copy, '^[^\n]*', 14)
  if sub(record, 2, 2) == 's' and pcall('ZCARD', key_of('h:', key)) == 0 then return end
  -- Redis permits this write at maxmemory, and then permits SET.
  call('DEL', key)
  call('SET', key, record, 'PX', string.format('%.0f', left))
end

local function is_same_attempt(copy, record) return sub(copy, 16, 37) == sub(record, 3, 24) end

-- c8f33586 puts a kept key back only if its copy has the time of the latest clear.
local function second_line(key, record)
  local cleared = sub(record, 2, 2) == 'c' and read('GET', key_of('c:', key))
  return cleared and '\n' .. cleared or ''
end

-- For a detached lock, c8f33586 has added a member to the queue, and removed the ttl of the queue.
local function migrate_queue(key, copy)
  if not string.find(copy, '\n!detached$') then return end
  pcall('ZREM', key_of('q:', key), '!detached')
  pcall('PEXPIRE', key_of('q:', key), tonumber(pcall('PTTL', key_of('e:', key))) or 0)
end

-- Shares have no ttl, so they are deleted with the copy of their record.
local function delete_shares(key, copy, record)
  if sub(copy, 15, 15) == 's' and sub(record or '', 2, 2) ~= 's' then pcall('DEL', key_of('h:', key), key_of('o:', key)) end
end

-- The lock of an instance that keeps no copies gets none, because its release would not remove it.
local function needs_copy(record, copy)
  if string.find(record, '^1[cs]') then return true end
  return string.find(record, '^1[hw]') and (sub(record, 57) == instance or copy and is_same_attempt(copy, record))
end

-- Returns whether it has written a copy.
local function update(key, copy)
  local record = read('GET', key)
  if copy then
    migrate_queue(key, copy)
    delete_shares(key, copy, record)
  end
  if not record or not needs_copy(record, copy) then
    if copy then
      pcall('HDEL', copies, key)
      pcall('ZREM', expiries, key)
    end
    return false
  end
  if not copy and not may_create then return false end
  if not copy and sub(record, 2, 2) == 's' and pcall('PTTL', key_of('h:', key)) ~= -1 then
    -- The shares were created before the server began to evict.
    pcall('PERSIST', key_of('h:', key))
    pcall('PERSIST', key_of('o:', key))
  end
  local text = record .. second_line(key, record)
  local expiry = millis + call('PTTL', key)
  -- TIME and PTTL do not read the clock at the same moment.
  if copy and sub(copy, 14) == text and math.abs(expiry - sub(copy, 1, 13)) <= 2 then return false end
  expiry = string.format('%013.0f', expiry)
  pcall('HSET', copies, key, expiry .. text)
  if may_create then pcall('ZADD', expiries, expiry, key) else pcall('ZADD', expiries, 'XX', expiry, key) end
  return true
end

-- The record can outlive its copy by a millisecond, or by a renewal of an instance that keeps no copies.
local function discard_related_keys(key, copy)
  migrate_queue(key, copy)
  local record = read('GET', key)
  delete_shares(key, copy, record)
  if sub(record or '', 2, 2) == 's' then
    local left = call('PTTL', key) + 1000
    pcall('PEXPIRE', key_of('h:', key), left)
    pcall('PEXPIRE', key_of('o:', key), left)
  end
end

local function discard_expired()
  for _ = 1, MOST_DISCARDED do
    local oldest = pcall('ZRANGE', expiries, 0, 0, 'WITHSCORES')
    local key = oldest[1]
    if not key or tonumber(oldest[2]) > millis then return end
    local copy = read('HGET', copies, key)
    pcall('ZREM', expiries, key)
    pcall('HDEL', copies, key)
    if copy then discard_related_keys(key, copy) end
  end
end

local keys, found = {}, {}
for _, key in ipairs(KEYS) do
  if sub(key, 1, #records) == records then
    local copy = read('HGET', copies, key)
    if copy then put_back(key, copy) end
    keys[#keys + 1], found[#keys + 1] = key, copy
  end
end

local reply = script()

local written = false
for i, key in ipairs(keys) do written = update(key, found[i]) or written end
if may_create and (written or #keys == 0) then discard_expired() end
return reply
