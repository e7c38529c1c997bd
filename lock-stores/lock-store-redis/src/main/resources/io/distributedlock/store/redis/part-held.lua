-- What the scripts for held records have in common. ARGV[1] is where the id begins in a record key.
local id_offset = tonumber(ARGV[1])

-- Returns the letter of a shared record, the member of its sets, and the state of that member.
local function share_of(kind, attempt)
  if kind == 'p' then return '+', 'c' .. attempt, 'c' end
  return kind, attempt, 'h'
end

-- Reads the record of a holder. Its kind is w for an exclusive lock, * for a read lock, + for a permit, c for a kept key,
-- and p for a kept permit.
-- Returns how many milliseconds the holder has left, or nil; the record; and the error, if there is one.
local function held_for(record_key, kind, attempt)
  local record = pcall('GET', record_key)
  local failure = record and unusable(record)
  if not record or failure then return nil, nil, failure end
  if kind == 'w' then return is_held_by(record, attempt) and call('PTTL', record_key) or nil, record end
  if kind == 'c' then return sub(record, 2, 2) == 'c' and call('PTTL', record_key) or nil, record end
  local holders, owners = shares_of(record_key, id_offset)
  local letter, member, state = share_of(kind, attempt)
  if sub(record, 2, 3) ~= 's' .. letter or sub(call('HGET', owners, member) or '', 1, 1) ~= state then return nil, record end
  local left = (tonumber(call('ZSCORE', holders, member)) or 0) - now_millis()
  return left > 0 and left or nil, record
end

-- Returns the index of the record that follows KEYS[k]. The two keys of its shares may lie between them.
local function next_record(k)
  return sub(KEYS[k + 1] or '', id_offset - 2, id_offset - 1) == 'h:' and k + 3 or k + 1
end

