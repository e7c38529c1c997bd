-- Reads the record of a holder. Its kind is w for an exclusive lock, * for a read lock, and + for a permit.
-- Returns how many milliseconds the holder has left, or nil; the record; and the error, if there is one.
local function held_for(record_key, holders, owners, kind, attempt)
  local record = pcall('GET', record_key)
  local failure = record and unusable(record)
  if not record or failure then return nil, nil, failure end
  if kind == 'w' then return is_held_by(record, attempt) and call('PTTL', record_key) or nil, record end
  if sub(record, 2, 3) ~= 's' .. kind or sub(call('HGET', owners, attempt) or '', 1, 1) ~= 'h' then return nil, record end
  local left = (tonumber(call('ZSCORE', holders, attempt)) or 0) - now_millis()
  return left > 0 and left or nil, record
end

-- Returns the keys of the lock whose record is KEYS[k], and the index of the next record. The keys of the shares may follow
-- the record.
local function keys_at(k, id_offset)
  local holders, owners = shares_of(KEYS[k], id_offset)
  return KEYS[k], holders, owners, KEYS[k + 1] == holders and k + 3 or k + 1
end

