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

	<artifactId>lock-interleavings</artifactId>
	<name>Distributed Lock Interleavings</name>
	<description>Runs the engine under a controlled thread scheduler; run.sh builds and starts it</description>

	<properties>
		<maven.deploy.skip>true</maven.deploy.skip>
		<maven.install.skip>true</maven.install.skip>
		<maven.javadoc.skip>true</maven.javadoc.skip>
		<maven.source.skip>true</maven.source.skip>
	</properties>

	<dependencies>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-test</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.pastalab.fray</groupId>
			<artifactId>fray-core</artifactId>
			<version>${fray.version}</version>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.pastalab.fray</groupId>
			<artifactId>fray-runtime</artifactId>
			<version>${fray.version}</version>
			<scope>test</scope>
		</dependency>
	</dependencies>

	<build>
		<plugins>
			<plugin>
				<groupId>org.pastalab.fray.maven</groupId>
				<artifactId>fray-plugins-maven</artifactId>
				<version>${fray.version}</version>
				<configuration>
					<originalJdkPath>${project.basedir}/jdk-adapter</originalJdkPath>
				</configuration>
				<executions>
					<execution>
						<goals>
							<goal>prepare-fray</goal>
						</goals>
					</execution>
				</executions>
			</plugin>
			<!-- run.sh starts the instrumented JVM itself, so that a replay needs no build. -->
			<plugin>
				<artifactId>maven-dependency-plugin</artifactId>
				<executions>
					<execution>
						<phase>test-compile</phase>
						<goals>
							<goal>build-classpath</goal>
						</goals>
						<configuration>
							<outputFile>${project.build.directory}/classpath</outputFile>
						</configuration>
					</execution>
				</executions>
			</plugin>
			<plugin>
				<artifactId>maven-jar-plugin</artifactId>
				<configuration>
					<skipIfEmpty>true</skipIfEmpty>
				</configuration>
			</plugin>
		</plugins>
	</build>
</project>
