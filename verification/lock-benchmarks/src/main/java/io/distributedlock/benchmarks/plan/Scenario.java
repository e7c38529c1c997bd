package io.distributedlock.benchmarks.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.Load.Kind;

/**
 * A load under which contenders are compared.
 *
 * @param id the name on the command line and in the result file
 * @param title the name in tables and charts
 * @param group the server and the JVMs that it uses
 * @param jvms the number of JVMs of each contender
 * @param load what each JVM does
 * @param rounds the default number of measured rounds
 * @param contenders the contenders
 */
public record Scenario(String id, String title, Group group, int jvms, Load load, int rounds,
		List<Contender> contenders) {

	/** For scenarios in which contenders differ by a few percent. */
	private static final int MANY_ROUNDS = 15;

	private static final int FEW_ROUNDS = 9;

	/**
	 * Returns all scenarios in the order of a run. Within a group, the uncontended ones
	 * come first, and those with several JVMs last.
	 */
	public static List<Scenario> all() {
		List<Scenario> all = new ArrayList<>(inOneJvm());
		all.addAll(jobs("", "Redis", Group.REDIS, Client.LETTUCE));
		all.addAll(inSeveralJvms());
		List<Contender> annotations = onRedis(Library.OURS, Library.BACKGROUND, Library.RELEASE, Library.LOCK4J);
		all.add(newKeys("annotation", "Annotation, new key for each call", Group.ANNOTATION, 1, annotations));
		all.add(newKeys("annotation", "Annotation, new key for each call", Group.ANNOTATION, 4, annotations));
		Library[] onDatabase = { Library.SPRING_INTEGRATION, Library.SHEDLOCK, Library.RAW };
		all.addAll(onStore(Group.POSTGRES, "PostgreSQL", onDatabase));
		all.addAll(jobs("postgres-", "PostgreSQL", Group.POSTGRES, Client.DEFAULT));
		all.addAll(onStore(Group.MYSQL, "MySQL", onDatabase));
		all.addAll(jobs("mysql-", "MySQL", Group.MYSQL, Client.DEFAULT));
		all.addAll(onStore(Group.MARIADB, "MariaDB", onDatabase));
		all.addAll(onStore(Group.ETCD, "etcd", Library.JETCD));
		all.addAll(onStore(Group.ZOOKEEPER, "ZooKeeper", Library.CURATOR));
		return all;
	}

	private static List<Scenario> inOneJvm() {
		List<Contender> all = onRedis(Library.OURS, Library.BACKGROUND, Library.RELEASE, Library.SPRING_INTEGRATION,
				Library.SHEDLOCK, Library.LOCK4J);
		all.add(Contender.of(Library.RAW, Client.SOCKET));
		all.add(Contender.of(Library.RAW, Client.LETTUCE));
		// On a hot key, Lock4j's sleeping threads need seconds to finish a turn.
		List<Contender> hot = onRedis(Library.OURS, Library.RELEASE, Library.SPRING_INTEGRATION);
		List<Contender> waiting = onRedis(Library.OURS, Library.RELEASE, Library.SPRING_INTEGRATION, Library.LOCK4J);
		String title = "New key for each call";
		return List.of(newKeys("new", title, Group.REDIS, 1, all), newKeys("new", title, Group.REDIS, 4, all),
				newKeys("new", title, Group.REDIS, 16, all), newKeys("new", title, Group.REDIS, 64, all),
				latency("new", title, Group.REDIS, 1000, all),
				contended("zipf-64", "1,000 keys by Zipf's law, 64 threads", 1, new Load(Kind.ZIPF, 64, 0), waiting),
				contended("hot-32", "One hot key, 32 threads", 1, new Load(Kind.HOT_KEY, 32, 0), hot));
	}

	private static List<Scenario> inSeveralJvms() {
		List<Contender> both = onRedis(Library.OURS, Library.RELEASE);
		List<Contender> three = new ArrayList<>(both);
		three.add(Contender.of(Library.SPRING_INTEGRATION, Client.JEDIS));
		String hot = "One hot key, 3 JVMs x 8 threads";
		return List.of(contended("hot-3x8", hot, 3, new Load(Kind.HOT_KEY, 8, 0), three),
				contended("hot-3x8-work", hot + ", held for 1 ms", 3, new Load(Kind.HOT_KEY, 8, 1000), three),
				contended("fair-3x8", "Fair lock, 3 JVMs x 8 threads", 3, new Load(Kind.FAIR, 8, 0), both),
				contended("wake-up", "Wake-up of a waiter in another JVM", 2, new Load(Kind.WAKE_UP, 1, 8000), both),
				contended("transfers", "Two of ten locks, 3 JVMs x 16 threads", 3, new Load(Kind.TRANSFER, 16, 0),
						both));
	}

	private static List<Scenario> jobs(String prefix, String store, Group group, Client client) {
		List<Contender> contenders = Stream.of(Library.OURS, Library.RELEASE, Library.SHEDLOCK)
			.map((library) -> Contender.of(library, client))
			.toList();
		return List.of(
				new Scenario(prefix + "rejected-4", store + ", rejected call, 4 threads", group, 1,
						new Load(Kind.REJECTED, 4, 0), MANY_ROUNDS, contenders),
				new Scenario(prefix + "min-hold-4", store + ", call with minHold, 4 threads", group, 1,
						new Load(Kind.MIN_HOLD, 4, 0), MANY_ROUNDS, contenders));
	}

	private static List<Scenario> onStore(Group group, String store, Library... peers) {
		List<Contender> contenders = new ArrayList<>(
				List.of(Contender.of(Library.OURS, Client.DEFAULT), Contender.of(Library.RELEASE, Client.DEFAULT)));
		for (Library peer : peers) {
			contenders.add(Contender.of(peer, Client.DEFAULT));
		}
		String title = store + ", new key for each call";
		return List.of(newKeys(group.id(), title, group, 1, contenders),
				newKeys(group.id(), title, group, 4, contenders), newKeys(group.id(), title, group, 16, contenders),
				latency(group.id(), title, group, 200, contenders));
	}

	/**
	 * Returns the libraries on both clients, and Redisson. Contenders on one client are
	 * adjacent, so that their turns are close together.
	 */
	private static List<Contender> onRedis(Library... libraries) {
		List<Contender> contenders = new ArrayList<>();
		for (Client client : List.of(Client.LETTUCE, Client.JEDIS)) {
			for (Library library : libraries) {
				contenders.add(Contender.of(library, client));
			}
		}
		contenders.add(Contender.of(Library.REDISSON, Client.DEFAULT));
		return contenders;
	}

	private static Scenario newKeys(String id, String title, Group group, int threads, List<Contender> contenders) {
		return new Scenario(id + "-" + threads, title + ", " + threads + ((threads > 1) ? " threads" : " thread"),
				group, 1, new Load(Kind.NEW_KEYS, threads, 0), (threads <= 4) ? MANY_ROUNDS : FEW_ROUNDS, contenders);
	}

	private static Scenario latency(String id, String title, Group group, int rate, List<Contender> contenders) {
		return new Scenario(id + "-latency", title + ", latency at " + rate + " calls/s", group, 1,
				new Load(Kind.NEW_KEYS, 16, 0, rate), MANY_ROUNDS, contenders);
	}

	private static Scenario contended(String id, String title, int jvms, Load load, List<Contender> contenders) {
		return new Scenario(id, title, Group.REDIS, jvms, load, FEW_ROUNDS, contenders);
	}

	/**
	 * Returns whether the scenario measures a time instead of a throughput.
	 */
	public boolean measuresTime() {
		return this.load.kind() == Kind.WAKE_UP || this.load.rate() > 0;
	}

	/**
	 * Returns this scenario with other contenders and another number of rounds.
	 */
	public Scenario with(List<Contender> contenders, int rounds) {
		return new Scenario(this.id, this.title, this.group, this.jvms, this.load, rounds, contenders);
	}

}
