<configuration>
	<!-- The mutations cause thousands of expected warnings. -->
	<root level="OFF"/>
</configuration>
