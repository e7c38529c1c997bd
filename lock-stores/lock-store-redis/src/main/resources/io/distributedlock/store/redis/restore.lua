-- Redlock: replaces placeholders with the records of their locks' holders, and raises the mark to their tokens.
-- It never writes to a free lock, so it has no effect if it arrives after the placeholder was removed.
-- KEYS: mark, then for each: record
-- ARGV: for each: attempt of the placeholder (22), ttl, a comma, and the holder's record
-- Returns one line for each: Y, or N if the placeholder is gone
local function restore(key, placeholder, ttl, restored)
  local record = pcall('GET', key)
  if not record then return 'N' end
  local failure = unusable(record)
  if failure then return failure end
  if not is_held_by(record, placeholder) then return 'N' end
  local mark, last = pcall('GET', KEYS[1]), sub(restored, 41, 56)
  if type(mark) == 'table' then return 'E' .. mark.err end
  if mark and (not string.find(mark, '^%d+$') or #mark > 16) then return 'M' end
  if not mark or tonumber(mark) < tonumber(last) then call('SET', KEYS[1], last) end
  call('SET', key, restored, 'PX', ttl)
  return 'Y'
end

local answers = {}
for i = 1, #ARGV do
  answers[i] = restore(KEYS[i + 1], sub(ARGV[i], 1, 22), string.match(ARGV[i], '^(%d+),(.*)$', 23))
end
return table.concat(answers, '\n')
