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

	<artifactId>lock-spring-boot-3</artifactId>
	<packaging>pom</packaging>
	<name>Distributed Lock for Spring Boot 3</name>
	<description>Parent of the distributed lock modules for Spring Boot 3</description>

	<modules>
		<module>lock-spring-boot-3-autoconfigure</module>
		<module>lock-spring-boot-3-starter</module>
		<module>lock-spring-boot-3-starter-jdbc</module>
	</modules>

	<properties>
		<!-- The parent imports what Spring Boot manages in this version. -->
		<spring-boot.version>3.5.16</spring-boot.version>
		<!-- The last version that is built for Spring Framework 6. -->
		<shedlock.version>6.10.0</shedlock.version>
	</properties>

	<dependencyManagement>
		<dependencies>
			<!-- What these jars bring by themselves is made for Spring Boot 4. -->
			<dependency>
				<groupId>io.distributedlock</groupId>
				<artifactId>lock-spring-boot-autoconfigure</artifactId>
				<version>${project.version}</version>
				<exclusions>
					<exclusion>
						<groupId>org.springframework</groupId>
						<artifactId>*</artifactId>
					</exclusion>
					<exclusion>
						<groupId>org.springframework.boot</groupId>
						<artifactId>*</artifactId>
					</exclusion>
				</exclusions>
			</dependency>
			<dependency>
				<groupId>io.distributedlock</groupId>
				<artifactId>lock-store-redis</artifactId>
				<version>${project.version}</version>
				<exclusions>
					<exclusion>
						<groupId>org.springframework.data</groupId>
						<artifactId>*</artifactId>
					</exclusion>
				</exclusions>
			</dependency>
			<dependency>
				<groupId>io.distributedlock</groupId>
				<artifactId>lock-spring-boot-3-autoconfigure</artifactId>
				<version>${project.version}</version>
			</dependency>
		</dependencies>
	</dependencyManagement>
</project>
