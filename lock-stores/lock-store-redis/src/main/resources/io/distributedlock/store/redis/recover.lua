-- Reports which primary this is, and restores the records of holders that last saw another primary.
-- KEYS: mark, then for each holder: record; last, the server key
-- ARGV: where the id begins in a record key, instance, then for each holder: kind, attempt (22), first and last token
-- (16 each), id of the primary that last had the record (24), not after (16), and the milliseconds that the lease has left.
-- An empty argument has no key, and only requests the report. The argument S also requests the slots of a Cluster node.
-- Last, what the client knows (part-server.lua).
-- Returns lines: the report, then for each: Y held, M missing, L too late, or an error. For S: Y, and the slots.
local instance, server_key = ARGV[2], table.remove(KEYS)
local report, view, pause_end, _, inherited, node = meet_server(KEYS[1], server_key, now(), table.remove(ARGV))
if not view then return report end
local id, now_text = sub(view, 1, 24), format('%.0f', now())
-- A call that restores many records is probably followed by another one, for which the pause must not end.
local MANY, PROLONGATION = 64, 500000
local restored, last_token = 0, nil

local function decode(argument)
  return {
    kind = sub(argument, 1, 1),
    attempt = sub(argument, 2, 23),
    first_token = sub(argument, 24, 39),
    last_token = sub(argument, 40, 55),
    primary = sub(argument, 56, 79),
    not_after = sub(argument, 80, 95),
    ttl = sub(argument, 96)
  }
end

local function highest_token(record_key, record)
  -- Only a restored kept key has a token. Any other one counts as the latest record.
  if sub(record, 2, 2) == 'c' then return string.match(sub(record, 9, 24), '%d+') or '9999999999999999' end
  if sub(record, 2, 2) ~= 's' then return sub(record, 25, 40) end
  local _, owners = shares_of(record_key, id_offset)
  local highest, shares = '', call('HGETALL', owners)
  for i = 2, #shares, 2 do
    if sub(shares[i], 2, 17) > highest then highest = sub(shares[i], 2, 17) end
  end
  return highest
end

-- A record with an earlier token is one whose release this server has missed. A reader has the token of the last writer.
local function is_later(record_key, record, kind, first)
  local token = highest_token(record_key, record)
  return token > first or (token == first and kind == 'w')
end

local function raise_mark(token)
  local mark = tonumber(call('GET', KEYS[1]) or 0)
  if mark and mark < tonumber(token) then call('SET', KEYS[1], token) end
end

local function write(record_key, holder, kind, shared, ttl)
  -- Redis permits this write at maxmemory, and then all others.
  if not last_token then call('PEXPIRE', record_key, ttl) end
  if not last_token or holder.last_token > last_token then last_token = holder.last_token end
  if kind == 'w' then
    call('SET', record_key, '1w' .. holder.attempt .. holder.first_token .. holder.last_token .. instance, 'PX', ttl)
    return
  end
  if kind == 'c' then
    -- The key may have been cleared. Its token lets a later holder replace it, and a repeated clear recognize it.
    local record = call('GET', record_key)
    local later = record and is_later(record_key, record, kind, holder.first_token)
    call('SET', record_key, later and record or '1c......' .. holder.first_token .. NO_TOKENS, 'PX', ttl)
    return
  end
  local holders, owners = shares_of(record_key, id_offset)
  local letter, member, state = share_of(kind, holder.attempt)
  if not shared then begin_sharing(record_key, holders, owners, letter, instance, ttl) end
  if kind == 'p' then
    -- The server may have missed the release that has kept the permit.
    call('ZREM', holders, holder.attempt)
    call('HDEL', owners, holder.attempt)
    put_share(holders, owners, member, state, '0000000000000000', '', ttl)
  else
    put_share(holders, owners, member, state, holder.first_token, instance, ttl)
  end
  keep_record(record_key, holders, owners)
end

-- A record without a holder can be released by any instance. It was, if this server has received its acquisition and the
-- former holder is gone too. The kind d is a detached lock.
local function was_released(record_key, holder)
  local former_kind = ({ d = 'w', c = 'w', p = '+' })[holder.kind]
  if not former_kind or (tonumber(sub(inherited, 2)) or 0) < tonumber(holder.first_token) then return false end
  return not held_for(record_key, former_kind, holder.attempt)
end

local function recover(record_key, holder)
  local kind, ttl = string.gsub(holder.kind, 'd', 'w'), holder.ttl
  local left, record, failure = held_for(record_key, kind, holder.attempt)
  if failure then return failure end
  -- A primary that has had the record did not lose it in a restart or failover.
  if holder.primary == id then return left and 'Y' or 'M' end
  if now_text > holder.not_after then return 'L' end
  local shared = record and sub(record, 2, 3) == 's' .. share_of(kind, '')
  if left then
    -- The record may lack its latest renewal.
    ttl = math.max(tonumber(ttl), left)
  else
    -- After the pause, another holder may have come and gone.
    if now() >= pause_end or was_released(record_key, holder) then return 'M' end
    if record and not shared and is_later(record_key, record, kind, holder.first_token) then return 'M' end
    restored = restored + 1
  end
  write(record_key, holder, kind, shared, ttl)
  return 'Y'
end

local function own_slots()
  local nodes = node and redis.pcall('CLUSTER', 'NODES')
  return type(nodes) == 'string' and string.match(nodes, ' myself,[^\n]- connected ([^\r\n]*)') or ''
end

local answers, k = { report }, 2
for i = 3, #ARGV do
  if ARGV[i] == '' then
    answers[i - 1] = 'Y'
  elseif ARGV[i] == 'S' then
    answers[i - 1] = 'Y' .. own_slots()
  else
    answers[i - 1] = recover(KEYS[k], decode(ARGV[i]))
    k = next_record(k)
  end
end
if last_token then raise_mark(last_token) end
if restored >= MANY and pause_end < now() + PROLONGATION then
  local ends = format('%.0f', now() + PROLONGATION)
  call('SET', server_key, id .. ',' .. ends .. ',' .. ends .. inherited)
  raise_mark(ends)
end
return table.concat(answers, '\n')
