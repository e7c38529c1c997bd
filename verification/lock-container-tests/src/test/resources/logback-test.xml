<configuration>
	<appender name="out" class="ch.qos.logback.core.ConsoleAppender">
		<encoder>
			<pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{1} %msg%n</pattern>
		</encoder>
	</appender>
	<logger name="io.lettuce" level="ERROR"/>
	<logger name="io.netty" level="ERROR"/>
	<logger name="io.distributedlock.containers" level="INFO"/>
	<root level="WARN">
		<appender-ref ref="out"/>
	</root>
</configuration>
