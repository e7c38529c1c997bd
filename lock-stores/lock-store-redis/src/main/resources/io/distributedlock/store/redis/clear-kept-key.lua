-- Ends the kept period that a lookup has shown, and passes the lock on.
-- KEYS: record, queue, entries, and last the time of the latest clear
-- ARGV: reservation, prefix of channels, where the id begins in a record key, period (the server time of the lookup in
-- microseconds, a hyphen, and the milliseconds that remained then), and optionally 'restored'
-- Returns 'R' reserved, 'F' free, 'N' if there is no such period, or an error
--
-- The record of a kept key is the same for every period, and two periods can end at the same time. It still belongs to the
-- period of the lookup if that has neither expired nor been cleared. Comparing the ends covers a record that Redis has lost.

-- In milliseconds. TIME and PTTL do not read the clock at the same moment.
local TOLERANCE = 1000

local function clear()
  local record = pcall('GET', KEYS[1])
  if not record then return 'N' end
  local failure = unusable(record)
  if failure then return failure end
  local seen_at, remained = string.match(ARGV[4], '^(%d+)%-(%d+)$')
  if sub(record, 2, 2) ~= 'c' or not seen_at then return 'N' end
  seen_at = tonumber(seen_at)
  -- A repeated clear cannot rely on the time of the latest one. It needs the token that recover.lua has written.
  local token = tonumber(sub(record, 9, 24))
  if ARGV[5] and not (token and token < seen_at) then return 'N' end
  local expected = tonumber(remained) - (now() - seen_at) / 1000
  local remaining = call('PTTL', KEYS[1])
  if seen_at > now() or expected <= TOLERANCE or math.abs(remaining - expected) > TOLERANCE then return 'N' end
  local cleared = KEYS[#KEYS]
  if seen_at <= tonumber(call('GET', cleared) or 0) then return 'N' end
  -- It must outlast every period that was cleared.
  local life = math.max(call('PTTL', cleared), remaining + TOLERANCE)
  -- Redis permits this write at maxmemory, and then permits SET.
  call('DEL', cleared)
  call('SET', cleared, format('%.0f', now()), 'PX', format('%.0f', life))
  return pass_on(KEYS[1], KEYS[2], KEYS[3], ARGV[1], ARGV[2], ARGV[3])
end

return unless_replica(KEYS[2], clear())
