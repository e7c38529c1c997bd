<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
	xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
	<modelVersion>4.0.0</modelVersion>

	<parent>
		<groupId>io.distributedlock</groupId>
		<artifactId>distributed-lock-parent</artifactId>
		<version>0.1.0-SNAPSHOT</version>
		<relativePath>../../pom.xml</relativePath>
	</parent>

	<artifactId>lock-store-redis</artifactId>
	<name>Distributed Lock Redis Store</name>
	<description>Distributed lock store for Redis, based on Spring Data Redis</description>

	<properties>
		<module.name>lock.store.redis</module.name>
		<!-- These tests mostly wait for timeouts and for the pause after a restart. -->
		<test.forks>3</test.forks>
	</properties>

	<dependencies>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-core</artifactId>
		</dependency>
		<dependency>
			<groupId>org.springframework.data</groupId>
			<artifactId>spring-data-redis</artifactId>
		</dependency>
		<dependency>
			<groupId>io.lettuce</groupId>
			<artifactId>lettuce-core</artifactId>
			<optional>true</optional>
		</dependency>
		<dependency>
			<groupId>redis.clients</groupId>
			<artifactId>jedis</artifactId>
			<optional>true</optional>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-test</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-test-support</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.junit.jupiter</groupId>
			<artifactId>junit-jupiter</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.assertj</groupId>
			<artifactId>assertj-core</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.mockito</groupId>
			<artifactId>mockito-core</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.awaitility</groupId>
			<artifactId>awaitility</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>ch.qos.logback</groupId>
			<artifactId>logback-classic</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>com.tngtech.archunit</groupId>
			<artifactId>archunit-junit5</artifactId>
			<scope>test</scope>
		</dependency>
		<!-- A connection factory that is neither Lettuce's nor Jedis's. -->
		<dependency>
			<groupId>org.redisson</groupId>
			<artifactId>redisson-spring-data-41</artifactId>
			<version>${redisson.version}</version>
			<scope>test</scope>
		</dependency>
		<!-- Only for the server binary in it. -->
		<dependency>
			<groupId>org.signal</groupId>
			<artifactId>embedded-redis</artifactId>
			<version>${signal-embedded-redis.version}</version>
			<scope>test</scope>
			<exclusions>
				<exclusion>
					<groupId>*</groupId>
					<artifactId>*</artifactId>
				</exclusion>
			</exclusions>
		</dependency>
	</dependencies>

	<build>
		<plugins>
			<plugin>
				<artifactId>maven-jar-plugin</artifactId>
				<executions>
					<!-- The released "tests" jar, which contains the server launchers. -->
					<execution>
						<id>test-jar</id>
						<goals>
							<goal>test-jar</goal>
						</goals>
						<configuration>
							<testClassesDirectory>../../verification/lock-test-support/target/classes</testClassesDirectory>
							<includes>
								<include>io/distributedlock/store/redis/server/**</include>
								<include>io/distributedlock/testsupport/FreePorts*</include>
								<include>io/distributedlock/testsupport/TcpProxy*</include>
								<include>io/distributedlock/testsupport/TestTimes*</include>
							</includes>
						</configuration>
					</execution>
				</executions>
			</plugin>
		</plugins>
	</build>
</project>
