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

	<artifactId>lock-compatibility-tests</artifactId>
	<name>Distributed Lock Compatibility Tests</name>
	<description>Compares this version with the release: its documented names, and the locks that both share</description>

	<properties>
		<!-- Some of these classes run on Spring Boot 3.2. -->
		<java.version>${library.java.version}</java.version>
		<maven.deploy.skip>true</maven.deploy.skip>
		<maven.install.skip>true</maven.install.skip>
		<maven.javadoc.skip>true</maven.javadoc.skip>
		<maven.source.skip>true</maven.source.skip>
	</properties>

	<dependencies>
		<dependency>
			<groupId>com.github.siom79.japicmp</groupId>
			<artifactId>japicmp</artifactId>
			<version>${japicmp.version}</version>
			<scope>test</scope>
		</dependency>
		<!-- Its classes are compared, but never loaded. Spring Boot 3 stays off the class path. -->
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-spring-boot-3-autoconfigure</artifactId>
			<version>${project.version}</version>
			<scope>test</scope>
			<exclusions>
				<exclusion>
					<groupId>*</groupId>
					<artifactId>*</artifactId>
				</exclusion>
			</exclusions>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-spring-boot-starter</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-spring-boot-starter-etcd</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-spring-boot-starter-jdbc</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-spring-boot-starter-zookeeper</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-test</artifactId>
			<scope>test</scope>
		</dependency>
		<!-- The servers and their launchers. -->
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-embedded-postgres</artifactId>
			<version>${project.version}</version>
			<type>pom</type>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>io.distributedlock</groupId>
			<artifactId>lock-test-support</artifactId>
			<scope>test</scope>
		</dependency>
		<!-- What the server in ZooKeeper's jar needs. -->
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
		<!-- The package javax.xml.bind, which japicmp's types are annotated with. -->
		<dependency>
			<groupId>jakarta.xml.bind</groupId>
			<artifactId>jakarta.xml.bind-api</artifactId>
			<version>2.3.3</version>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>com.mysql</groupId>
			<artifactId>mysql-connector-j</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>com.zaxxer</groupId>
			<artifactId>HikariCP</artifactId>
			<scope>test</scope>
		</dependency>
		<dependency>
			<groupId>org.postgresql</groupId>
			<artifactId>postgresql</artifactId>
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
		<dependency>
			<groupId>org.springframework.boot</groupId>
			<artifactId>spring-boot-starter-test</artifactId>
			<scope>test</scope>
		</dependency>
	</dependencies>

	<build>
		<plugins>
			<plugin>
				<artifactId>maven-jar-plugin</artifactId>
				<configuration>
					<skipIfEmpty>true</skipIfEmpty>
				</configuration>
			</plugin>
			<plugin>
				<artifactId>maven-surefire-plugin</artifactId>
				<configuration>
					<!-- Needs a compiled checkout of the release; see docs/design/ci-and-releases.md. -->
					<skip>${without-release}</skip>
					<systemPropertyVariables>
						<lock.test.version>${project.version}</lock.test.version>
					</systemPropertyVariables>
				</configuration>
			</plugin>
		</plugins>
	</build>

	<profiles>
		<profile>
			<id>without-release</id>
			<activation>
				<property>
					<name>!lock.test.release</name>
				</property>
			</activation>
			<properties>
				<without-release>true</without-release>
			</properties>
		</profile>
		<profile>
			<id>with-release</id>
			<activation>
				<property>
					<name>lock.test.release</name>
				</property>
			</activation>
			<properties>
				<without-release>false</without-release>
			</properties>
		</profile>
		<!-- The tests of the installed artifacts need no release; see .ci/steps/applications.sh. -->
		<profile>
			<id>with-repository</id>
			<activation>
				<property>
					<name>lock.test.repository</name>
				</property>
			</activation>
			<properties>
				<without-release>false</without-release>
			</properties>
		</profile>
	</profiles>
</project>
