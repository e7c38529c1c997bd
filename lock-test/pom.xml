<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
	xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
	<modelVersion>4.0.0</modelVersion>

	<parent>
		<groupId>io.distributedlock</groupId>
		<artifactId>distributed-lock-parent</artifactId>
		<version>0.1.0-SNAPSHOT</version>
		<relativePath>../pom.xml</relativePath>
	</parent>

	<artifactId>lock-test</artifactId>
	<name>Distributed Lock Test</name>
	<description>An in-memory lock store for single instances and tests, a controllable clock and contract tests for lock stores</description>

	<properties>
		<module.name>lock.test</module.name>
		<!-- The contract does not wait on a manual clock. -->
		<quick.tags>!gate &amp; !all &amp; !timing</quick.tags>
	</properties>

	<dependencies>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-core</artifactId>
		</dependency>
		<!-- For the contract only: who tests a store has these, who uses the in-memory store needs none. -->
		<dependency>
			<groupId>org.junit.jupiter</groupId>
			<artifactId>junit-jupiter-api</artifactId>
			<optional>true</optional>
		</dependency>
		<dependency>
			<groupId>org.assertj</groupId>
			<artifactId>assertj-core</artifactId>
			<optional>true</optional>
		</dependency>
		<dependency>
			<groupId>org.awaitility</groupId>
			<artifactId>awaitility</artifactId>
			<optional>true</optional>
		</dependency>
		<dependency>
			<groupId>org.junit.jupiter</groupId>
			<artifactId>junit-jupiter</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.junit.platform</groupId>
			<artifactId>junit-platform-testkit</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>ch.qos.logback</groupId>
			<artifactId>logback-classic</artifactId>
			<scope>test</scope>
		</dependency>
	</dependencies>

	<!-- The race tests use the default JIT compilers, as applications do. -->
	<profiles>
		<profile>
			<id>gate</id>
			<properties>
				<surefire.jvm.args>-Xmx1g</surefire.jvm.args>
				<test.forks>3</test.forks>
			</properties>
		</profile>
		<profile>
			<id>all</id>
			<properties>
				<surefire.jvm.args>-Xmx1g</surefire.jvm.args>
				<test.forks>3</test.forks>
			</properties>
		</profile>
	</profiles>

</project>
