distributed-lock:
  store: redlock
