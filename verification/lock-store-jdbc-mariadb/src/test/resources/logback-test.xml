<configuration>
	<appender name="out" class="ch.qos.logback.core.ConsoleAppender">
		<encoder>
			<pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{1} %msg%n</pattern>
		</encoder>
	</appender>
	<logger name="com.zaxxer.hikari" level="ERROR"/>
	<root level="WARN">
		<appender-ref ref="out"/>
	</root>
</configuration>
