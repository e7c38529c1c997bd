distributed-lock:
  store: redis
