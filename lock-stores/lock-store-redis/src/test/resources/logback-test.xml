<configuration>
	<appender name="out" class="ch.qos.logback.core.ConsoleAppender">
		<encoder>
			<pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{1} %msg%n</pattern>
		</encoder>
	</appender>
	<logger name="io.lettuce" level="ERROR"/>
	<logger name="io.netty" level="ERROR"/>
	<logger name="io.distributedlock.store.redis.DayInAMinuteTests" level="INFO"/>
	<logger name="io.distributedlock.store.redis.EngineOnRedisTests" level="INFO" />
	<logger name="io.distributedlock.store.redis.redlock.RedlockEngineTests" level="INFO" />
	<logger name="io.distributedlock.store.redis.redlock.RollingRestartDrill" level="INFO" />
	<logger name="io.distributedlock.store.redis.replica.RedisFailoverTests" level="INFO" />
	<logger name="io.distributedlock.store.redis.failover.SentinelFailoverDrill" level="INFO" />
	<logger name="io.distributedlock.store.redis.failover.ClusterFailoverDrill" level="INFO" />
	<logger name="io.distributedlock.store.redis.failover.GroupRestartFailoverDrill" level="INFO" />
	<logger name="io.distributedlock.store.redis.redlock.SplitVoteDrill" level="INFO" />
	<logger name="io.distributedlock.test.DeadlockContractTests" level="INFO"/>
	<root level="WARN">
		<appender-ref ref="out"/>
	</root>
</configuration>
