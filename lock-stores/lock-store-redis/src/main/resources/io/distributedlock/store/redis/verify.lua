-- Redlock: reads the records that certain attempts hold. Changes nothing.
-- KEYS: for each: record
-- ARGV: for each: attempt
-- Returns one line for each: Y followed by the tokens and the instance as in the record, or N if the attempt is not the holder
local answers = {}
for i = 1, #KEYS do
  local record = pcall('GET', KEYS[i])
  answers[i] = record and (unusable(record) or is_held_by(record, ARGV[i]) and 'Y' .. sub(record, 25)) or 'N'
end
return table.concat(answers, '\n')
