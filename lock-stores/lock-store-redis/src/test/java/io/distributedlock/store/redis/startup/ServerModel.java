package io.distributedlock.store.redis.startup;

import java.util.function.UnaryOperator;

/**
 * Gives a real Redis server one difference of another product, by intercepting the
 * commands of each script.
 */
enum ServerModel implements UnaryOperator<String> {

	/**
	 * ElastiCache Serverless requires the channel to be in the slot of the script's keys.
	 */
	SHARDED_PUBLISH("""
			if command == 'PUBLISH' and string.match((...), '{.-}') ~= (string.match(KEYS[1], '{.-}') or KEYS[1]) then
			  return { err = 'ERR Script attempted to access keys that do not hash to the same slot' }
			end
			"""),

	/** Dragonfly returns integers with a resolution of one millisecond. */
	INTEGER_TIME("""
			if command == 'TIME' then
			  local time = original.call(command)
			  return { tonumber(time[1]), time[2] - time[2] % 1000 }
			end
			"""),

	/**
	 * Azure Cache for Redis lacks the commands and options of Redis 6.2 and later, and
	 * the replication ids in {@code INFO}.
	 */
	REDIS_6_0("""
			if command == 'INFO' then
			  return (string.gsub(original.call(command, ...), 'master_replid2?:%w+', ''))
			end
			if string.find(' GETDEL GETEX ZMSCORE ZRANGESTORE COPY PEXPIRETIME ', ' ' .. command .. ' ', 1, true) then
			  return { err = 'ERR Unknown Redis command called from Lua script' }
			end
			for _, option in ipairs({ ... }) do
			  if string.find(' BYSCORE BYLEX REV PXAT EXAT GET GT LT ', ' ' .. option .. ' ', 1, true) then
			    return { err = 'ERR syntax error' }
			  end
			end
			""");

	private final String difference;

	ServerModel(String difference) {
		this.difference = difference;
	}

	@Override
	public String apply(String script) {
		return intercept(this.difference, script);
	}

	/** Runs Lua statements before each command, which can return the command's reply. */
	static String intercept(String statements, String script) {
		return """
				local original = redis
				local redis = { replicate_commands = original.replicate_commands, error_reply = original.error_reply }
				function redis.pcall(command, ...)
				  %s
				  return original.pcall(command, ...)
				end
				function redis.call(...)
				  local reply = redis.pcall(...)
				  if type(reply) == 'table' and reply.err then error(reply) end
				  return reply
				end
				""".formatted(statements) + script;
	}

}
