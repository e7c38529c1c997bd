-- Asks for grants, and gives grants back, of different locks.
-- An acquire is the same question whether it is a first try, a re-check, a claim of a reservation or a repetition.
-- KEYS: mark, then the record for each acquire, then for each release; in a Cluster each followed by its queue and entries
-- ARGV: instance
--   life of a queue entry, reservation, where the id begins in a record key, prefix of channels, with commas between
--   number of acquires (4), most tokens that one of them wants (4), then what the short acquires have in common: not after
--   (16, server time in microseconds), n (do not queue), s (queue, signal) or p (queue, will poll), ttl
--   for each acquire, since arguments are what costs most, one only: short: record of a holder up to the attempt (24); it
--   is new and wants one token. Or long: not after, n, s or p, 1 if the attempt was sent before, else 0, tokens (4), record
--   of a holder up to the attempt (24), ttl
--   for each release: record of its holder up to the attempt (24), and how long the lock stays taken if it does. For a
--   detached lock, the kind of that record is d.
-- Returns one string with lines: server time, or 0 if nothing was asked for; then one for each.
--
-- Acquires go first: at maxmemory they are refused, but after a release Redis would permit them. Their refusal is an answer
-- and no error of the script, which would keep the releases behind them from being answered.
local call, pcall, sub = redis.call, redis.pcall, string.sub
local common = ARGV[3]
local now_text, mark, in_order, in_time = '0', nil, false, false
if common ~= '0' then
  local time = call('TIME')
  -- Redis returns strings, and Dragonfly returns integers.
  now_text = time[1] .. sub('00000' .. time[2], -6)
  mark = pcall('GET', KEYS[1])
  -- Texts of 16 digits compare like numbers.
  in_order = not mark or (type(mark) == 'string' and #mark == 16 and mark < now_text and not string.find(mark, '%D'))
  in_time = now_text <= sub(common, 9, 24)
end
