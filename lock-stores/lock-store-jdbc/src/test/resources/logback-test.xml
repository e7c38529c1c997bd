<configuration>
	<appender name="out" class="ch.qos.logback.core.ConsoleAppender">
		<encoder>
			<pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{1} %msg%n</pattern>
		</encoder>
	</appender>
	<!-- They complain of servers that tests kill on purpose. -->
	<logger name="io.zonky" level="OFF"/>
	<logger name="com.zaxxer.hikari" level="ERROR"/>
	<logger name="org.mariadb" level="ERROR"/>
	<logger name="io.distributedlock.store.jdbc.ClockShiftTests" level="INFO"/>
	<logger name="io.distributedlock.store.jdbc.EngineOnPostgresTests" level="INFO"/>
	<logger name="io.distributedlock.store.jdbc.PgBouncerTests" level="INFO"/>
	<logger name="io.distributedlock.test.DeadlockContractTests" level="INFO"/>
	<root level="WARN">
		<appender-ref ref="out"/>
	</root>
</configuration>
