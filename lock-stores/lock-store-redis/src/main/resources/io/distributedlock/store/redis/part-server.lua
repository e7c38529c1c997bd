-- Identifies the primary. One that has restarted or was promoted may lack the records of live holders, so it grants nothing
-- for a while after a script first meets it. The holders restore their records in that pause (recover.lua). The pause is
-- longer after a restart, because clients return from an outage at different times, and the server is busy then.
-- The server key contains the id of the primary that was met last, the end of its pause, and the latest possible end. Last is
-- the mark that the primary had when it was first met, if it had one.
-- 'known' is s if the client is starting, else r, and then "id=end of the pause," for each primary that the client knows.
-- Returns the report for the client: '!' time, end of the pause, and the view. Then it returns the view (id, online replicas,
-- eviction policy, and in a Cluster the node), the end of the pause, whether it has written anything, that mark with a
-- leading comma, and the node. If the server cannot be identified, it returns only the reply to the client.
local function meet_server(mark_key, server_key, time, known)
  local PAUSE, RESTART_PAUSE, YOUNG_SECONDS = 1500000, 5000000, 30
  local info = redis.pcall('INFO')
  if type(info) ~= 'string' then return '?' .. tostring(info.err) end
  local function field(name)
    local _, colon = string.find(info, '\n' .. name .. ':', 1, true)
    return colon and string.match(info, '^[^\r\n]*', colon + 1)
  end
  -- Azure Cache for Redis reports no replication ids. A promoted replica still has another run_id.
  local process, former_id = string.sub(field('run_id') or '', 1, 12), field('master_replid2') or '000000000000'
  if #process < 12 then return '?INFO reports no run_id' end
  if field('role') == 'slave' then return redis.error_reply('READONLY This server is a replica') end
  local young = (tonumber(field('uptime_in_seconds')) or 0) < YOUNG_SECONDS
  local full_pause = young and RESTART_PAUSE or PAUSE

  local stored = redis.call('GET', server_key)
  -- A restart changes the first half, and a promotion the second.
  local id, promoted = process .. string.sub(former_id, 1, 12), string.find(former_id, '[^0]')
  -- A primary clears master_replid2 when it frees its backlog, and a promotion never does. It then keeps its id.
  if not promoted then id = string.match((stored or '') .. ',' .. known, process .. '%w+') or id end
  local stored_id, ends, limit, inherited = string.match(stored or '', '^(%w+),(%d+),(%d+)(,?%d*)$')
  if stored_id ~= id then inherited = string.match(',' .. tostring(redis.pcall('GET', mark_key)), '^,%d+$') or '' end
  local starting, known_end = string.sub(known, 1, 1) == 's', tonumber(string.match(known, id .. '=(%d+)'))
  -- Such an end was measured before the clock was set back. It would prolong the pause until the clock has caught up.
  if known_end and known_end > time + RESTART_PAUSE then known_end = 0 end
  if stored_id == id then
    ends = tonumber(ends)
    if time < ends then ends = math.max(ends, known_end or starting and 0 or tonumber(limit)) end
  elseif known_end then
    -- The keys were deleted, or the client has met this primary in another bucket.
    ends, limit = known_end, known_end
  elseif starting and not stored then
    -- This is a first start, unless a running instance reconnects and lengthens the pause.
    ends, limit = (young or promoted) and time + PAUSE or 0, time + full_pause
  else
    ends, limit = time + full_pause, time + full_pause
  end
  -- The clock may have been set back.
  ends, limit = math.min(ends, time + RESTART_PAUSE), math.min(limit, time + RESTART_PAUSE)

  local state = string.format('%s,%.0f,%.0f%s', id, ends, limit, inherited)
  if state ~= stored then
    -- Redis permits this write at maxmemory, and then permits SET.
    redis.call('DEL', server_key)
    redis.call('SET', server_key, state)
    -- A mark that is ahead of the clock makes every client read the server key.
    local highest = time < ends and tonumber(redis.call('GET', mark_key) or 0)
    if highest and highest < ends then redis.call('SET', mark_key, string.format('%.0f', ends)) end
  end

  local replicas = 0
  for i = 0, (tonumber(field('connected_slaves')) or 0) - 1 do
    -- A client that only reads the replication stream has no port.
    if string.find(field('slave' .. i) or '', 'port=[1-9]%d*,state=online') then replicas = replicas + 1 end
  end
  local policy = field('maxmemory') ~= '0' and string.match(field('maxmemory_policy') or '', '^%l+%-%l+$') or ''
  local view = id .. ',' .. replicas .. ',' .. policy
  local node = field('cluster_enabled') == '1' and redis.pcall('CLUSTER', 'MYID')
  if type(node) == 'string' then view = view .. ',' .. node end
  return string.format('!%.0f,%.0f,%s', time, ends, view), view, ends, state ~= stored, inherited, node
end

