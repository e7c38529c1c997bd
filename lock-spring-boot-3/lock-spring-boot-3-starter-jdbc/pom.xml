<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
	xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
	<modelVersion>4.0.0</modelVersion>

	<parent>
		<groupId>io.distributedlock</groupId>
		<artifactId>lock-spring-boot-3</artifactId>
		<version>0.1.0-SNAPSHOT</version>
		<relativePath>../pom.xml</relativePath>
	</parent>

	<artifactId>lock-spring-boot-3-starter-jdbc</artifactId>
	<name>Distributed Lock JDBC Starter for Spring Boot 3</name>
	<description>Spring Boot 3 starter for distributed locks in a relational database</description>

	<properties>
		<module.name>lock.spring.boot3.starter.jdbc</module.name>
		<empty-javadoc.phase>package</empty-javadoc.phase>
	</properties>

	<dependencies>
		<dependency>
			<groupId>org.springframework.boot</groupId>
			<artifactId>spring-boot-starter</artifactId>
		</dependency>
		<dependency>
			<groupId>org.springframework.boot</groupId>
			<artifactId>spring-boot-starter-jdbc</artifactId>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-spring-boot-3-autoconfigure</artifactId>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-store-jdbc</artifactId>
		</dependency>
	</dependencies>
</project>
