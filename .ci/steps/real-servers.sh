#!/usr/bin/env bash
# Runs tests on servers that Maven Central does not provide: the store contract and the transaction tests on MySQL or, with
# "redis", the store contract on Redis and Valkey. The servers are installed from conda-forge into a temporary directory.

# On the disk, micromamba can link the files of its cache instead of copying them.
unset CI_TEST_TMPDIR
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/tests.sh

readonly MYSQL=mysql-server=9 REDIS=redis-server=8 VALKEY=valkey-server=9
readonly MYSQL_MODULES=verification/lock-store-jdbc-mariadb,verification/lock-application-tests
readonly MYSQL_TESTS=(
  io.distributedlock.store.jdbc.mariadb.{MySqlDriverContract,Druid,FenceTableRecipe,FencingRecipe,LockedRows,SessionState}Tests
  io.distributedlock.store.jdbc.mariadb.{FastPath,ConditionalWrite,RoundTrip,SharedTransaction,DriverOptions,DriverMatrix,ShardingSphere}Tests
  io.distributedlock.store.jdbc.mariadb.{AdaptedTablesTests,MySqlCrashDrill}
  # The other tests of this class use only PostgreSQL.
  'io.distributedlock.store.jdbc.mariadb.ReserveTests#twenty*+lockedRows*+application*+nested*+suspension*'
  io.distributedlock.application.mappings.{RowComparison,OwnChanges}Tests
  io.distributedlock.application.transactions.{TransactionMatrix,TransactionRule,DefaultIsolation}Tests
  io.distributedlock.application.sharedpool.{ListenerPool,PoolMatrix,TenantConnection}Tests
  io.distributedlock.application.examples.OperatorRecipesTests
)
readonly REDIS_TESTS=(io.distributedlock.store.redis.client.Redis{Lettuce,Jedis}ContractTests)

mysql_pid=

# Installs a package into $work/NAME. Each server has its own directory, because Valkey also provides redis-server.
install_server() {
  micromamba create -y -p "$work/$1" -c conda-forge "$2" >"$work/install.log" 2>&1 && return 0
  tail -n 20 "$work/install.log"
  fail "$2 could not be installed"
}

# Prints the name and version of an installed package.
installed() {
  local files=("$work/$1/conda-meta/${2%=*}"-[0-9]*.json)
  basename "${files[0]%-*}"
}

# Sets mysql_pid and mysql_port. MySQL cannot choose a free port, so another one is tried if the server exits.
start_mysql() {
  local server=("$work/mysql/bin/mysqld" --no-defaults "--user=$(id -un)" "--datadir=$work/data")
  local try tick
  "${server[@]}" --initialize-insecure >"$work/mysql.log" 2>&1 || return 1
  echo 'CREATE DATABASE IF NOT EXISTS test;' >"$work/init.sql"
  for ((try = 0; try < 5; try++)); do
    mysql_port=$((20000 + RANDOM % 10000))
    # No test crashes this server, so commits do not have to wait for the disk.
    "${server[@]}" --bind-address=127.0.0.1 "--port=$mysql_port" --mysqlx=OFF "--socket=$work/mysql.sock" \
      "--init-file=$work/init.sql" --max-connections=500 --sync-binlog=0 --innodb-flush-log-at-trx-commit=2 \
      >"$work/mysql.log" 2>&1 &
    mysql_pid=$!
    for ((tick = 0; tick < 240; tick++)); do
      ! grep -q "ready for connections.*port: $mysql_port" "$work/mysql.log" || return 0
      kill -0 "$mysql_pid" 2>/dev/null || break
      sleep 0.5
    done
    stop_servers
  done
  return 1
}

stop_servers() {
  [[ -n $mysql_pid ]] || return 0
  kill -KILL "$mysql_pid" 2>/dev/null
  wait "$mysql_pid" 2>/dev/null
  mysql_pid=
}

# Runs test classes on a server. Every class must run at least one test.
test_server() {
  local server=$1 modules=$2 option=$3
  shift 3
  run_named_tests "$server" "$modules" "$(IFS=,; echo "$*")" "$option" ${forks:+"-Dtest.forks=$forks"}
  require_classes "$server" "${@%%#*}"
}

test_mysql_upgrade() {
  .ci/compile-release.sh "$work/release" || fail "the release could not be compiled"
  run_named_tests mysql-upgrade verification/lock-compatibility-tests 'RollingUpgradeTests#*MySql*' \
    "-Dlock.test.mysql.port=$mysql_port" "-Dlock.test.release=$work/release" -Dlock.test.seconds=10
  require_classes mysql-upgrade RollingUpgradeTests
}

test_redis() {
  local name=$1 package=$2
  install_server "$name" "$package"
  test_server "$(installed "$name" "$package")" lock-stores/lock-store-redis \
    "-Dlock.test.redis=$work/$name/bin/$name-server" "${REDIS_TESTS[@]}"
}

command -v micromamba >/dev/null || skip "the tests on MySQL, Redis 8 and Valkey 9 need micromamba on the PATH"
if [[ ${1:-} == redis ]]; then
  test_redis redis "$REDIS"
  test_redis valkey "$VALKEY"
  exit
fi
require_history
install_server mysql "$MYSQL"
export LOCK_TEST_MYSQLD=$work/mysql/bin/mysqld
start_mysql || { tail -n 20 "$work/mysql.log"; fail "MySQL could not be started"; }
# The application tests share one database, and several of them create and drop the same tables.
forks=1 test_server "$(installed mysql "$MYSQL")" "$MYSQL_MODULES" "-Dlock.test.mysql.port=$mysql_port" "${MYSQL_TESTS[@]}"
test_mysql_upgrade
