<configuration>
	<appender name="err" class="ch.qos.logback.core.ConsoleAppender">
		<target>System.err</target>
		<encoder>
			<pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{1} %msg%n</pattern>
		</encoder>
	</appender>
	<!-- Lock4j logs every refused try. -->
	<logger name="com.baomidou.lock" level="ERROR"/>
	<root level="WARN">
		<appender-ref ref="err"/>
	</root>
</configuration>
