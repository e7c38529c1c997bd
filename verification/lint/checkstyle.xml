<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<module name="com.puppycrawl.tools.checkstyle.Checker">
	<module name="io.spring.javaformat.checkstyle.SpringChecks">
		<!-- Source files have no license header. -->
		<property name="excludes" value="io.spring.javaformat.checkstyle.check.SpringHeaderCheck"/>
	</module>
	<!-- The history records the authors. -->
	<module name="SuppressionSingleFilter">
		<property name="checks" value="JavadocType"/>
		<property name="message" value="@author"/>
	</module>
	<!-- A comment does not have to repeat each parameter and the result in a tag. Tags that exist are checked. -->
	<module name="SuppressionSingleFilter">
		<property name="checks" value="JavadocMethod"/>
		<property name="message" value="Expected @param tag|@return tag should be present"/>
	</module>
	<!-- Tests need no Javadoc, and their beans have public methods, as those of applications do. -->
	<module name="SuppressionSingleFilter">
		<property name="files" value="[\\/]src[\\/]test[\\/]"/>
		<property name="checks" value="Javadoc|SpringMethodVisibility"/>
	</module>
</module>
