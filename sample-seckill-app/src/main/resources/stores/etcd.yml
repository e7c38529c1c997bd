distributed-lock:
  store: etcd
