#!/usr/bin/env bash
# Checks that each relative link in a Markdown file points to an existing file.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

git ls-files '*.md' | while read -r page; do
  grep -o ']([^)# ]*' "$page" | sed -e 's/^](//' -e '/^$/d' -e '/^[a-z]*:/d' | while read -r target; do
    [[ -e $(dirname "$page")/$target ]] || report "  $page: $target"
  done
done >"$work/links"
cat "$work/links"
[[ ! -s $work/links ]] || fail "links to missing files"
