-- The values that part-guard.lua needs. The lease script has read them already.
local now_text = format('%.0f', now())
mark = pcall('GET', KEYS[1])
