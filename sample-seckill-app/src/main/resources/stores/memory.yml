# For one instance only: two of them would not know of each other's locks.
distributed-lock:
  store: memory
