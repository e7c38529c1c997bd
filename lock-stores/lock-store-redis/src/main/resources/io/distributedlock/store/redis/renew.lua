for i = 1, #KEYS do
  if not answers[i] then
    local record = pcall('GET', KEYS[i])
    answers[i] = replica_error(KEYS[i]) or record and unusable(record) or 'N'
  end
end
return table.concat(answers, '\n')
