-- This part acquires free locks and releases locks without waiters. For a single operation, it also rejects a caller that
-- does not wait, and keeps a key. It has no functions, because creating one costs Redis more than a command does. The rest
-- of the script handles all other cases.
-- The ordinary call has one operation in the short form, and needs no loops or tables. If it does not succeed, 'single'
-- is its state for the rest of the script.
local single
if #ARGV == 4 and #ARGV[4] == 24 then
  single = ''
  if common == '0' then
    local record = pcall('GET', KEYS[2])
    if type(record) == 'string' and sub(record, 1, 24) == ARGV[4] then
      call('DEL', KEYS[2])
      return '0\nF'
    end
  elseif in_order and in_time then
    local set = pcall('SET', KEYS[2], ARGV[4] .. now_text .. now_text .. ARGV[1], 'PX', sub(common, 26), 'NX')
    if set and set.ok then
      call('SET', KEYS[1], now_text)
      return now_text .. '\nG'
    end
    if not set and sub(common, 25, 25) == 'n' then
      -- Rejects a caller that does not wait. A replica would have returned an error for the SET.
      local record = pcall('GET', KEYS[2])
      if type(record) == 'string' and string.find(record, '^1[hwrcs]') and sub(record, 3, 24) ~= sub(ARGV[4], 3)
          and tonumber(sub(record, 25, 40)) and tonumber(sub(record, 41, 56)) then
        return now_text .. '\nR0,' .. call('PTTL', KEYS[2]) .. ',' .. sub(record, 57)
      end
    end
    single = 'T' .. (set and set.err or '')
  end
elseif #ARGV == 4 and common == '0' then
  -- A release that keeps the key. At maxmemory, Redis permits the SET only after another write.
  local record = pcall('GET', KEYS[2])
  if type(record) == 'string' and sub(record, 1, 24) == sub(ARGV[4], 1, 24) then
    local keep = sub(ARGV[4], 25)
    call('PEXPIRE', KEYS[2], keep)
    call('SET', KEYS[2], '1c......................00000000000000000000000000000000', 'PX', keep)
    return '0\nF'
  end
end
local acquires = tonumber(sub(common, 1, 4))
local stride = (#KEYS - 1) / (#ARGV - 3)
local answers, left, written = { single }, single ~= nil, false
if acquires > 0 and not single then
  local most, one_token, ttl = sub(common, 5, 8), now_text .. now_text .. ARGV[1], sub(common, 26)
  for i = 1, acquires do
    local asked, record_key, set = ARGV[i + 3], KEYS[stride * (i - 1) + 2], nil
    if in_order then
      if #asked == 24 then
        if in_time then set = pcall('SET', record_key, asked .. one_token, 'PX', ttl, 'NX') end
      elseif sub(asked, 18, 18) == '0' and now_text <= sub(asked, 1, 16) then
        local last = string.format('%016.0f', now_text + sub(asked, 19, 22) - 1)
        set = pcall('SET', record_key, sub(asked, 23, 46) .. now_text .. last .. ARGV[1], 'PX', sub(asked, 47), 'NX')
      end
    end
    if set and set.ok then
      if not written then
        call('SET', KEYS[1], most == '0001' and now_text or string.format('%016.0f', now_text + most - 1))
        written = true
      end
      answers[i] = 'G'
    else
      -- T: was tried; and what Redis said if it refused.
      answers[i] = set ~= nil and 'T' .. (set and set.err or '') or ''
      left = true
    end
  end
end
if #ARGV - 3 > acquires and not single then
  local keys, first, all = KEYS, acquires + 2, true
  if stride > 1 then
    keys, first = {}, 1
    for i = acquires, #ARGV - 4 do keys[#keys + 1] = KEYS[stride * i + 2] end
  end
  local records = pcall('MGET', unpack(keys, first))
  for i = acquires + 1, #ARGV - 3 do
    local record = records[i - acquires]
    if record and sub(record, 1, 24) == ARGV[i + 3] then
      answers[i] = 'F'
    else
      answers[i] = ''
      all = false
    end
  end
  if all then
    call('DEL', unpack(keys, first))
  else
    left = true
    for i = acquires + 1, #answers do
      if answers[i] == 'F' then call('DEL', KEYS[stride * (i - 1) + 2]) end
    end
  end
end
if not left then return now_text .. '\n' .. table.concat(answers, '\n') end
