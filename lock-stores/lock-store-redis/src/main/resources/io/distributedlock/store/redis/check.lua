-- Checks whether holders still have their records. Changes nothing.
-- KEYS: for each: record
-- ARGV: where the id begins in a record key, then for each: kind, attempt (22)
-- Returns one line for each: Y, M if the record is missing, or an error
local id_offset, answers, k = tonumber(ARGV[1]), {}, 1
for i = 2, #ARGV do
  local record_key, holders, owners
  record_key, holders, owners, k = keys_at(k, id_offset)
  local left, _, failure = held_for(record_key, holders, owners, sub(ARGV[i], 1, 1), sub(ARGV[i], 2))
  answers[i - 1] = left and 'Y' or failure or unless_replica(record_key, 'M')
end
return table.concat(answers, '\n')
