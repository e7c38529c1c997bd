# Sourced by every step. Changes to the root of the checkout, and provides the temporary directory $work.
set -u -o pipefail

cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
work=$(mktemp -d "${CI_TEST_TMPDIR:-${TMPDIR:-/tmp}}/lock-step.XXXXXX") || exit 1

# All steps build the same modules and sources, so that Maven does not compile them again.
readonly MVN=(mvn -B -T 2 -Pgate)

# A step that starts a server redefines this function.
stop_servers() { :; }
trap 'stop_servers; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# Prints a line, which .ci/run repeats in its summary.
report() { echo "$1" | tee -a "${CI_SUMMARY:-/dev/null}"; }
fail() { report "FAILED: $1"; exit 1; }
skip() { report "SKIPPED: $1"; exit 3; }

# Sets the array "command" to the Maven command below a heading of README.md.
read_readme_command() {
  read -r -a command < <(sed -n "/^## $1\$/,/^## /{/^mvn /p;}" README.md)
  ((${#command[@]})) || fail "README.md has no Maven command below the heading \"$1\""
}

# Copies the working tree, without build output, to $work/NAME.
copy_sources() {
  mkdir "$work/$1" &&
    git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$work/$1"
}

# Copies the local Maven repository to $work/NAME, without the artifacts of this project.
copy_repository() {
  mkdir "$work/$1" || return 1
  [[ ! -d ~/.m2/repository ]] || cp -a ~/.m2/repository/. "$work/$1"
  rm -rf "$work/$1/io/distributedlock"
}

require_history() {
  [[ $(git rev-parse --is-shallow-repository) == false ]] ||
    { .ci/compile-release.sh --check && verification/lint/exempt-files.sh; } &>/dev/null ||
    skip "this shallow clone lacks the release or the linter's baseline; run git fetch --unshallow"
}

# Writes the Java files that are not exempt from the linter to $work/new-files.
list_new_files() {
  local file
  require_history
  verification/lint/exempt-files.sh >"$work/exempt-files" || fail "the exempt files could not be listed"
  git ls-files --cached --others --exclude-standard '*.java' | grep -vxFf "$work/exempt-files" | while read -r file; do
    [[ ! -f $file ]] || echo "$file"
  done >"$work/new-files"
  [[ -s $work/new-files ]] || fail "no new file was found"
}
