-- Checks whether holders still have their records. Changes nothing.
-- KEYS: for each: record
-- ARGV: where the id begins in a record key, then for each: kind, attempt (22)
-- Returns one line for each: Y, M if the record is missing, or an error
local answers, k, stale = {}, 1, replica_error(KEYS[1])
for i = 2, #ARGV do
  local left, _, failure = held_for(KEYS[k], sub(ARGV[i], 1, 1), sub(ARGV[i], 2))
  answers[i - 1] = stale or left and 'Y' or failure or 'M'
  k = next_record(k)
end
return table.concat(answers, '\n')
