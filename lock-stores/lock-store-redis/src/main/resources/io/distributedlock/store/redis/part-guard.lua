-- Ends a script that can create a holder, unless the server is the one that the client expects, and is not paused.
-- Last key: the server key
-- Last argument, if the client has just verified the server: the server time until which it relies on that (16), the id (24),
-- and in a Cluster the node. A redirected call can reach a primary whose pause has begun only in other buckets.
-- Otherwise: 0, the view that the client expects, a space, and what it knows (part-server.lua).
-- Returns the report of part-server.lua, or '#' time if the client must verify the server.
do
  local server_key, expected = table.remove(KEYS), table.remove(ARGV)
  if sub(expected, 1, 1) == '0' then
    local expected_view, known = string.match(expected, '^0(%S*) (.*)$')
    local report, view, ends, changed = meet_server(KEYS[1], server_key, tonumber(now_text), known)
    -- After a write, the script would also acquire locks at maxmemory.
    if view ~= expected_view or changed or tonumber(now_text) < ends then return report end
  elseif now_text > sub(expected, 1, 16) or (#expected > 40 and pcall('CLUSTER', 'MYID') ~= sub(expected, 41)) then
    return '#' .. now_text
  elseif type(mark) ~= 'string' or mark >= now_text then
    local id, ends = string.match(call('GET', server_key) or '', '^(%w+),(%d+)')
    if id ~= sub(expected, 17, 40) or tonumber(now_text) < tonumber(ends) then return '#' .. now_text end
  end
end

