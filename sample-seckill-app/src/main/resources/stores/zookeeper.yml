distributed-lock:
  store: zookeeper
  zookeeper:
    # As in the embedded server.
    tick-time: 500ms
