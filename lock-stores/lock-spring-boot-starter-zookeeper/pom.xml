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

	<artifactId>lock-spring-boot-starter-zookeeper</artifactId>
	<name>Distributed Lock ZooKeeper Starter</name>
	<description>Spring Boot starter for distributed locks in ZooKeeper</description>

	<properties>
		<module.name>lock.spring.boot.starter.zookeeper</module.name>
		<empty-javadoc.phase>package</empty-javadoc.phase>
	</properties>

	<dependencies>
		<dependency>
			<groupId>org.springframework.boot</groupId>
			<artifactId>spring-boot-starter</artifactId>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-spring-boot-autoconfigure</artifactId>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-store-zookeeper</artifactId>
		</dependency>

		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-spring-boot-autoconfigure</artifactId>
			<version>${project.version}</version>
			<type>test-jar</type>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-test-support</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.springframework.boot</groupId>
			<artifactId>spring-boot-starter-actuator</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.springframework.boot</groupId>
			<artifactId>spring-boot-starter-test</artifactId>
			<scope>test</scope>
		</dependency>
		<!-- What the server in ZooKeeper's jar needs beside it. -->
		<dependency>
			<groupId>io.dropwizard.metrics</groupId>
			<artifactId>metrics-core</artifactId>
			<version>${zookeeper-metrics.version}</version>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.xerial.snappy</groupId>
			<artifactId>snappy-java</artifactId>
			<version>${snappy-java.version}</version>
			<scope>test</scope>
		</dependency>
	</dependencies>

	<build>
		<plugins>
			<plugin>
				<artifactId>maven-enforcer-plugin</artifactId>
				<executions>
					<execution>
						<id>no-other-store</id>
						<goals>
							<goal>enforce</goal>
						</goals>
						<configuration>
							<rules>
								<!-- Who keeps locks in ZooKeeper is not to get clients, and health checks, of other stores. -->
								<bannedDependencies>
									<excludes>
										<exclude>org.springframework.data:spring-data-redis</exclude>
										<exclude>io.lettuce:*</exclude>
										<exclude>redis.clients:*</exclude>
										<exclude>org.springframework:spring-jdbc</exclude>
										<exclude>io.etcd:*</exclude>
										<exclude>io.distributedlock:lock-store-redis</exclude>
										<exclude>io.distributedlock:lock-store-jdbc</exclude>
										<exclude>io.distributedlock:lock-store-etcd</exclude>
									</excludes>
								</bannedDependencies>
							</rules>
						</configuration>
					</execution>
				</executions>
			</plugin>
		</plugins>
	</build>
</project>
