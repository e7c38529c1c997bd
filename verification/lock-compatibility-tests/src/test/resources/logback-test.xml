<configuration>
	<appender name="out" class="ch.qos.logback.core.ConsoleAppender">
		<target>System.err</target>
		<encoder>
			<pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{1} %msg%n</pattern>
		</encoder>
	</appender>
	<!-- It complains of servers that are killed on purpose. -->
	<logger name="io.zonky" level="OFF"/>
	<logger name="io.distributedlock.compatibility" level="INFO"/>
	<root level="WARN">
		<appender-ref ref="out"/>
	</root>
</configuration>
