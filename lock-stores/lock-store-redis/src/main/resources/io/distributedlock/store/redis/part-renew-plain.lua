-- Keeps grants alive; never makes one.
-- KEYS: for each: record
-- ARGV: for each: attempt (22), ttl
-- Returns lines, one for each.
local call, pcall, sub = redis.call, redis.pcall, string.sub
local answers, left = {}, false
for i = 1, #KEYS do
  local record = pcall('GET', KEYS[i])
  if type(record) == 'string' and sub(record, 3, 24) == sub(ARGV[i], 1, 22) and string.find(record, '^1[hw]') then
    call('PEXPIRE', KEYS[i], math.max(tonumber(sub(ARGV[i], 23)), call('PTTL', KEYS[i])))
    answers[i] = 'Y'
  else
    answers[i] = false
    left = true
  end
end
if not left then return table.concat(answers, '\n') end
