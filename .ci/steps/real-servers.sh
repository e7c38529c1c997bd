#!/usr/bin/env bash
# Runs tests on servers that Maven Central does not provide: the store contract and the transaction tests on MySQL, and the
# store contract on Redis and Valkey. The servers are installed from conda-forge into a temporary directory.
#
#   .ci/steps/real-servers.sh [DIR]   tests the checkout that contains this script, and keeps the test reports in DIR
#
# The exit code is 0 if all tests passed, 3 if they were skipped because micromamba is missing, and 1 otherwise.
set -u -o pipefail

readonly MYSQL=mysql-server=9 REDIS=redis-server=8 VALKEY=valkey-server=9
readonly MYSQL_MODULES=verification/lock-store-jdbc-mariadb,verification/lock-application-tests
readonly MYSQL_TESTS=(
  io.distributedlock.store.jdbc.mariadb.{MySqlDriverContract,Druid,FenceTableRecipe,FencingRecipe,LockedRows,SessionState}Tests
  io.distributedlock.application.transactions.{TransactionMatrix,TransactionRule,DefaultIsolation}Tests
)
readonly REDIS_TESTS=(io.distributedlock.store.redis.client.Redis{Lettuce,Jedis}ContractTests)

status=0
results=()
mysql_pid=

fail() { results+=("FAILED: $1"); status=1; }

finish() {
  stop_mysql
  rm -rf "$work"
}

# Installs a package into $work/NAME. Each server has its own directory, because Valkey also provides redis-server.
install_server() {
  local name=$1 package=$2
  micromamba create -y -p "$work/$name" -c conda-forge "$package" >"$work/install.log" 2>&1 && return 0
  tail -n 20 "$work/install.log"
  fail "$package could not be installed"
  return 1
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
    # No test crashes the server, so commits do not have to wait for the disk.
    "${server[@]}" --bind-address=127.0.0.1 "--port=$mysql_port" --mysqlx=OFF "--socket=$work/mysql.sock" \
      "--init-file=$work/init.sql" --max-connections=500 --sync-binlog=0 --innodb-flush-log-at-trx-commit=2 \
      >"$work/mysql.log" 2>&1 &
    mysql_pid=$!
    for ((tick = 0; tick < 240; tick++)); do
      ! grep -q "ready for connections.*port: $mysql_port" "$work/mysql.log" || return 0
      kill -0 "$mysql_pid" 2>/dev/null || break
      sleep 0.5
    done
    stop_mysql
  done
  return 1
}

stop_mysql() {
  [[ -n $mysql_pid ]] || return 0
  kill -KILL "$mysql_pid" 2>/dev/null
  wait "$mysql_pid" 2>/dev/null
  mysql_pid=
}

# Prints an attribute of the root element of a Surefire report.
attribute() { grep -m 1 '<testsuite ' "$1" | sed -n "s/.* $2=\"\([0-9]*\)\".*/\1/p"; }

# Runs test classes on a server. Every class must run at least one test.
run_tests() {
  local server=$1 modules=$2 option=$3 passed=0 class report count
  local target=$reports/$server/target/surefire-reports
  shift 3
  echo "Tests on $server"
  rm -rf "$target"
  mkdir -p "$target"
  # The suffix keeps these reports apart from those of the same classes on the embedded servers.
  find . -path "*/target/surefire-reports/*-$server*" -delete
  # With the phase "test", a module would inherit the JUnit settings of the modules whose test jars it uses.
  mvn -B -q -T 2 package -fae -Dspring-javaformat.skip -pl "$modules" -am "$option" "-Dtest=$(IFS=,; echo "$*")" \
    -Dsurefire.failIfNoSpecifiedTests=false "-Dsurefire.reportNameSuffix=$server" || fail "the tests on $server"
  find . -path "*/target/surefire-reports/*-$server*" -print0 >"$work/found"
  xargs -0 -I {} mv {} "$target" <"$work/found"
  for class in "$@"; do
    report=$target/TEST-$class-$server.xml
    count=0
    if [[ -f $report ]]; then
      count=$(($(attribute "$report" tests) - $(attribute "$report" skipped) - $(attribute "$report" failures) -
        $(attribute "$report" errors)))
    fi
    ((count > 0)) || fail "no test of ${class##*.} passed on $server"
    passed=$((passed + count))
  done
  results+=("$server: $passed passed")
}

test_mysql() {
  install_server mysql "$MYSQL" || return
  if ! start_mysql; then
    tail -n 20 "$work/mysql.log"
    fail "MySQL could not be started"
    return
  fi
  run_tests "$(installed mysql "$MYSQL")" "$MYSQL_MODULES" "-Dlock.test.mysql.port=$mysql_port" "${MYSQL_TESTS[@]}"
  stop_mysql
}

test_redis() {
  local name=$1 package=$2
  install_server "$name" "$package" || return
  run_tests "$(installed "$name" "$package")" lock-stores/lock-store-redis \
    "-Dlock.test.redis=$work/$name/bin/$name-server" "${REDIS_TESTS[@]}"
}

main() {
  if ! command -v micromamba >/dev/null; then
    echo "Skipped the tests on MySQL, Redis 8 and Valkey 9: micromamba is not on the PATH."
    return 3
  fi
  work=$(mktemp -d "${TMPDIR:-/tmp}/lock-servers.XXXXXX") || return 1
  trap finish EXIT
  trap 'exit 130' INT TERM
  mkdir -p "${1:-$work/reports}" && reports=$(cd "${1:-$work/reports}" && pwd) || return 1
  cd "$(dirname "${BASH_SOURCE[0]}")/../.." || return 1
  test_mysql
  test_redis redis "$REDIS"
  test_redis valkey "$VALKEY"
  printf '%s\n' "${results[@]}"
  return "$status"
}

main "$@"
exit
