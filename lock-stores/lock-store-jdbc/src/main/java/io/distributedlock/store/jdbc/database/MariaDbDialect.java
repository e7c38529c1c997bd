package io.distributedlock.store.jdbc.database;

/**
 * MariaDB 10.6 or later. The statements are those of MySQL, because either driver can
 * connect to either server.
 */
final class MariaDbDialect extends MySqlDialect {

	@Override
	public String displayName() {
		return "MariaDB";
	}

	@Override
	public boolean matches(String product) {
		return product.contains("mariadb");
	}

	@Override
	public JdbcErrors classifyCode(int code, String state) {
		return (code != 1969) ? super.classifyCode(code, state) : JdbcErrors.BUSY;
	}

}
