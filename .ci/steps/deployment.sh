#!/usr/bin/env bash
# Deploys the last commit into a directory with the commands of docs/reference/artifacts.md, and builds applications from
# that directory. Then it deploys the stores' "tests" jars, and starts a server with one of them.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

readonly PAGE=docs/reference/artifacts.md APPLICATION=verification/lock-compatibility-tests/application
readonly LOCAL=-Dmaven.repo.local=$work/repository

require_entry() {
  unzip -p "$1" META-INF/MANIFEST.MF | tr -d '\r' | grep -xF "$2" >/dev/null || fail "the manifest of ${1##*/} lacks \"$2\""
}

check_manifests() {
  local jar module
  for jar in "$1"/io/distributedlock/*/*/*.jar; do
    require_entry "$jar" "Implementation-Version: $version"
    require_entry "$jar" "Build-Commit: $(git rev-parse HEAD)"
    [[ $jar == *-$version.jar && $jar != */lock-core/* ]] || continue
    # Java derives the same name from the file name, but rejects a part that is a number.
    module=$(basename "$jar" "-$version.jar" | sed 's/-3-/3-/; s/-/./g')
    require_entry "$jar" "Automatic-Module-Name: $module"
  done
}

git clone --quiet . "$work/sources" && cd "$work/sources" && copy_repository repository || fail "the sources could not be copied"
version=$(sed -n 's/.*-DnewVersion=\([^ ]*\).*/\1/p' "$PAGE")
sed -i "s|REPOSITORY_URL|file://$work/company|" "$PAGE"
while read -r -u 3 -a command; do
  "${command[@]}" -q "$LOCAL" || fail "${command[*]}"
done 3< <(grep '^mvn ' "$PAGE")
! git grep -l -e '-SNAPSHOT' -- '*pom.xml' || fail "these files have kept the previous version"
check_manifests "$work/company"

rm -rf "$work/repository/io/distributedlock"
sed -n '/^<repositories>/,/^<\/repositories>/p' "$PAGE" | sed -i '/<modelVersion>/r /dev/stdin' "$APPLICATION/pom.xml"
mvn -B -f "$APPLICATION" test dependency:build-classpath "-Dmdep.outputFile=$work/class-path" "$LOCAL" \
  "-Ddistributed-lock.version=$version" | grep -E '^Sold|Tests run:|ERROR' || fail "the Maven application on Spring Boot 4"

mvn -B -q -T 2 deploy -DskipTests -Dmaven.install.skip "$LOCAL" "-DaltDeploymentRepository=staging::file://$work/staging" \
  -pl :lock-store-redis,:lock-store-jdbc,:lock-store-etcd,:lock-store-zookeeper -am || fail "the stores could not be deployed"
check_manifests "$work/staging"
staged() { echo "$work/staging/io/distributedlock/$1/$version/$1-$version${2:-}.jar"; }
for store in redis jdbc etcd zookeeper; do
  jdeps --missing-deps -filter:none -cp "$(staged lock-test)" "$(staged "lock-store-$store" -tests)" >"$work/missing" &&
    ! grep -e '-> io.distributedlock.*not found' "$work/missing" || fail "the tests jar of lock-store-$store is incomplete"
done
cat >"$work/Ping.java" <<'JAVA'
class Ping {
	public static void main(String[] args) {
		try (var server = io.distributedlock.store.redis.server.RedisServerProcess.start()) {
			System.out.println(server.command("PING"));
		}
	}
}
JAVA
java -cp "$(staged lock-store-redis -tests):$(staged lock-test):$(<"$work/class-path")" "$work/Ping.java" | grep -x +PONG ||
  fail "the tests jar of lock-store-redis could not start Redis"

if ! command -v gradle >/dev/null; then
  command -v micromamba >/dev/null || skip "the Gradle application, because neither gradle nor micromamba is installed"
  micromamba create -y -q --no-deps -p "$work/gradle" -c conda-forge gradle || fail "Gradle could not be installed"
  PATH=$PATH:$work/gradle/bin
fi
gradle --no-daemon --info -g "$work/gradle-home" -p "$APPLICATION" build -PspringBoot=3.5.16 "-PlockVersion=$version" \
  "-Pstaging=$work/company" >"$work/gradle.log" && grep '^ *Sold' "$work/gradle.log" ||
  fail "the Gradle application on Spring Boot 3: $(tail -n 100 "$work/gradle.log")"
