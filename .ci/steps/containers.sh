#!/usr/bin/env bash
# Runs the tests on servers in containers. If no Docker engine is running, root starts a temporary one, whose socket,
# images and containers are removed afterwards. .ci/make-docker-images.sh builds images that cannot be pulled.

# The overlay file system of Docker needs a disk on older kernels.
unset CI_TEST_TMPDIR
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"
source .ci/lib/packages.sh
source .ci/lib/tests.sh

engine_pid=

engine_responds() { [[ -n $(timeout 10 docker version --format '{{.Server.Version}}' 2>/dev/null) ]]; }

start_engine() {
  local options tick home=$work/docker
  [[ $(id -u) == 0 ]] || skip "no Docker engine is running, and only root can start one"
  install_packages docker.io debootstrap
  # Newer systems have the client in a separate package.
  command -v docker >/dev/null || install_packages docker-cli
  # With systemd, the package starts an engine.
  ! engine_responds || return 0
  command -v dockerd >/dev/null && command -v docker >/dev/null || skip "Docker could not be installed"
  mkdir "$home"
  export DOCKER_HOST=unix://$home/socket
  # The second attempt needs fewer kernel features, and is slower.
  for options in "" "--iptables=false --storage-driver=vfs"; do
    # shellcheck disable=SC2086
    dockerd --host "$DOCKER_HOST" --data-root "$home/data" --exec-root "$home/run" --pidfile "$home/pid" $options \
      >>"$work/dockerd.log" 2>&1 &
    engine_pid=$!
    for ((tick = 0; tick < 240; tick++)); do
      kill -0 "$engine_pid" 2>/dev/null || break
      ! engine_responds || return 0
      sleep 0.5
    done
    ! kill -0 "$engine_pid" 2>/dev/null || fail "the Docker engine has started, but does not respond"
    stop_servers
  done
  grep -E 'level=(error|fatal)|^failed' "$work/dockerd.log" | tail -n 3
  skip "the Docker engine does not start on this machine"
}

stop_servers() {
  local tick
  [[ -n $engine_pid ]] || return 0
  kill "$engine_pid" 2>/dev/null
  for ((tick = 0; tick < 50; tick++)); do
    kill -0 "$engine_pid" 2>/dev/null || break
    sleep 0.5
  done
  kill -KILL "$engine_pid" 2>/dev/null
  wait "$engine_pid" 2>/dev/null
  engine_pid=
}

# Returns whether the engine publishes ports on the loopback interface of this process, which may be in a container.
engine_is_local() {
  local pid
  [[ -z $engine_pid ]] || return 0
  [[ ${DOCKER_HOST:-unix:} == unix:* ]] && pid=$(cat /var/run/docker.pid 2>/dev/null) &&
    [[ $(readlink "/proc/$pid/ns/net") == $(readlink /proc/self/ns/net) ]]
}

engine_responds || start_engine
.ci/make-docker-images.sh || fail "the images could neither be pulled nor built"
options=(-Pdocker)
! engine_is_local || options+=(-Dlock.test.docker=local)
run_named_tests containers verification/lock-container-tests 'io/distributedlock/containers/*Tests' "${options[@]}"
((skipped == 0)) || fail "tests were skipped although a Docker engine is running"
