-- Reports which primary this is, and restores the records of holders that last saw another primary.
-- KEYS: mark, then for each holder: record; last, the server key
-- ARGV: where the id begins in a record key, instance, then for each holder: kind, attempt (22), first and last token
-- (16 each), id of the primary that last had the record (24), not after (16), and the milliseconds that the lease has left.
-- An empty argument has no key, and only requests the report. Last, what the client knows (part-server.lua).
-- Returns lines: the report, then for each: Y held, M missing, L too late, or an error
local id_offset, instance = tonumber(ARGV[1]), ARGV[2]
local report, view, pause_end = meet_server(KEYS[1], table.remove(KEYS), now(), table.remove(ARGV))
if not view then return report end

local function highest_token(record, holders, owners)
  if sub(record, 2, 2) ~= 's' then return sub(record, 25, 40) end
  drop_expired_shares(holders, owners)
  local highest, shares = '', call('HGETALL', owners)
  for i = 2, #shares, 2 do
    if sub(shares[i], 2, 17) > highest then highest = sub(shares[i], 2, 17) end
  end
  return highest
end

-- A record with an earlier token is one whose release this server has missed. A reader has the token of the last writer.
local function is_later(record, holders, owners, kind, first)
  if sub(record, 2, 2) == 'c' then return true end
  local token = highest_token(record, holders, owners)
  return token > first or (token == first and kind == 'w')
end

local function raise_mark(token)
  local highest = tonumber(call('GET', KEYS[1]) or 0)
  if highest and highest < tonumber(token) then call('SET', KEYS[1], token) end
end

local function recover(record_key, holders, owners, holder)
  local kind, attempt, first, last = sub(holder, 1, 1), sub(holder, 2, 23), sub(holder, 24, 39), sub(holder, 40, 55)
  local left, record, failure = held_for(record_key, holders, owners, kind, attempt)
  if failure then return failure end
  -- A primary that has had the record did not lose it in a restart or failover.
  if sub(holder, 56, 79) == sub(view, 1, 24) then return left and 'Y' or 'M' end
  if now() > tonumber(sub(holder, 80, 95)) then return 'L' end
  local shared = record and sub(record, 2, 3) == 's' .. kind
  if not left then
    -- After the pause, another holder may have come and gone.
    if now() >= pause_end then return 'M' end
    if record and not shared and is_later(record, holders, owners, kind, first) then return 'M' end
  end
  -- A record that exists may lack its latest renewal. Redis permits this write at maxmemory, and then the others.
  local ttl = math.max(tonumber(sub(holder, 96)), left or 0)
  call('PEXPIRE', record_key, ttl)
  raise_mark(last)
  if kind == 'w' then
    call('SET', record_key, '1w' .. attempt .. first .. last .. instance, 'PX', ttl)
  else
    if not shared then begin_sharing(record_key, holders, owners, kind, instance, ttl) end
    put_share(holders, owners, attempt, 'h', first, instance, ttl)
    keep_record(record_key, holders, owners)
  end
  return 'Y'
end

local answers, k = { report }, 2
for i = 3, #ARGV do
  if ARGV[i] == '' then
    answers[i - 1] = 'Y'
  else
    local record_key, holders, owners
    record_key, holders, owners, k = keys_at(k, id_offset)
    answers[i - 1] = recover(record_key, holders, owners, ARGV[i])
  end
end
return table.concat(answers, '\n')
