# Installs Debian packages that tests and models use.

readonly TEST_PACKAGES=(git curl gcc libc6-dev etcd-server etcd-client pgbouncer)
# The models need spin, and the sample's page needs chromium.
readonly FULL_RUN_PACKAGES=(spin chromium chromium-driver prometheus pgpool2)

# Installs those of the packages that are missing. Prints a note and returns 1 if that is not possible.
install_packages() {
  local package output missing=() apt=(apt-get -qq -o DPkg::Lock::Timeout=120)
  command -v dpkg-query >/dev/null || return 0
  for package in "$@"; do
    [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || missing+=("$package")
  done
  ((${#missing[@]})) || return 0
  if [[ $(id -u) == 0 ]]; then
    output=$("${apt[@]}" update 2>&1 &&
      DEBIAN_FRONTEND=noninteractive "${apt[@]}" install -y --no-install-recommends "${missing[@]}" 2>&1) && return 0
    tail -n 5 <<<"$output" >&2
  fi
  echo "NOTE: tests that need a missing package are skipped; as root, run apt-get install ${missing[*]}"
  return 1
}
