#!/usr/bin/env bash
# Prints the files that the linter and the nullness checker do not check: those of release 780daa8, under the names that
# they have now. The list is generated from the history. A file stays exempt if Git recognizes its move as a rename, so
# commit moves and edits separately.
set -eu -o pipefail

readonly BASELINE=780daa8

cd "$(dirname "${BASH_SOURCE[0]}")/../.."
{
  git ls-tree -r --name-only "$BASELINE" | sed 's/^/=\t/'
  git log --reverse --topo-order --format= --name-status --find-renames -l0 --diff-filter=DR "$BASELINE..HEAD"
} | awk -F '\t' '
  $1 == "=" { exempt[$2] }
  $1 != "=" && $2 in exempt { delete exempt[$2]; if ($1 ~ /^R/) exempt[$3] }
  END { for (file in exempt) print file }' | LC_ALL=C sort
