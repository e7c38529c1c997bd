# The store of the locks: --distributed-lock.store=redis (the default), jdbc, etcd, zookeeper, redlock or memory. An
# application of yours has one of the starters and needs none of the files in stores/.
spring:
  application:
    name: seckill
  config:
    import: "classpath:stores/${distributed-lock.store:redis}.yml"
  datasource:
    hikari:
      maximum-pool-size: 32
      # A server that stands still is an outage after seconds, for buyers and for /actuator/health. With the pool's own
      # values it takes 30 s to have no connection, 5 s to see that one is dead, and for ever to ask one that was just used.
      connection-timeout: 2000
      validation-timeout: 1000
      data-source-properties:
        # Of PostgreSQL's driver, in seconds.
        socketTimeout: 5
  data:
    redis:
      # Of the application's own commands; locks have distributed-lock.command-timeout.
      timeout: 2s
      connect-timeout: 2s
      repositories:
        enabled: false
  jackson:
    deserialization:
      # Amounts are cents: 1.5 is a mistake, not 1.
      accept-float-as-int: false
  task:
    scheduling:
      pool:
        # One for each job, so that none waits for another.
        size: 4
  sql:
    init:
      mode: always
      # The whole schema is sent as one, so that the lock at its head is held to the end.
      separator: "^^^ END OF SCRIPT ^^^"
  docker:
    compose:
      # Docker is a choice: --spring.profiles.active=docker
      enabled: false

distributed-lock:
  # For so long an instance that has died holds up the others.
  ttl: 5s
  audit:
    # Startup fails if a lock annotation does not take effect.
    fail-on-warning: true
  locks:
    stock:
      # In a flash sale, buyers that could not be served within the wait time are told so at once.
      shed: true
  cache:
    enabled: true
    # A load without the lock could put an old price over a new one.
    on-failure: throw
  # Stages 2 and 3 of the flash sale name these two stores, whichever is the default.
  jdbc:
    enabled: true
    initialize-schema: always
  redis:
    enabled: true

seckill:
  # Starts a second instance in a separate JVM, so that the page can show what a distributed lock is for.
  second-instance: true
  # Each store has a database of its own, and so a cache of its own.
  cache-prefix: "seckill-${distributed-lock.store}:"
  # Every minute, so that a missing report is soon written.
  statistics-cron: "0 * * * * *"

server:
  # The shop has no login, and its load runner is meant for your own machine.
  address: 127.0.0.1
  port: 8080
  tomcat:
    # The default closes a connection after 100 requests, which a load balancer then has to open again.
    max-keep-alive-requests: 10000

management:
  endpoints:
    web:
      exposure:
        include: health,info,metrics,prometheus,locks
  endpoint:
    health:
      show-details: always

---
spring:
  config:
    activate:
      on-profile: docker
  docker:
    compose:
      enabled: true

---
# For experiments/stages.sh: PUT /api/database-latency delays every request to the database.
spring:
  config:
    activate:
      on-profile: latency
  datasource:
    hikari:
      data-source-properties:
        socketFactory: io.distributedlock.sample.proof.DelayingSocketFactory
