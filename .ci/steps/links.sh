#!/usr/bin/env bash
# Checks that each relative link in a Markdown file points to an existing file, and to an existing heading.
source "$(dirname "${BASH_SOURCE[0]}")/../lib/step.sh"

# Prints the anchors that GitHub creates for a page.
anchors() {
  sed -n -e '/^```/,/^```/d' -e 's/^#\{1,6\} //p' "$1" | sed 's/]([^)]*)//g' | tr 'A-Z ' 'a-z-' | tr -d '!-,./:-@[-^`{-~'
  grep -o '<a id="[^"]*' "$1" | cut -d '"' -f 2
}

# Prints the relative targets of the links and images in a page.
links() {
  grep -o -e ']([^) ]*' -e '<img src="[^"]*' "$1" | sed -e 's/^](//' -e 's/^<img src="//' -e '/^$/d' -e '/^[a-z]*:/d' | sort -u
}

# exists FILE ANCHOR
exists() {
  [[ -e $1 ]] && { [[ -z $2 || $1 != *.md ]] || grep -qxF -- "$2" <<<"$(anchors "$1")"; }
}

git ls-files '*.md' | while read -r page; do
  links "$page" | while IFS='#' read -r path anchor; do
    target=$(dirname "$page")/${path:-$(basename "$page")}
    exists "$target" "$anchor" || report "  $page: $path${anchor:+#$anchor}"
  done
done >"$work/links"
cat "$work/links"
[[ ! -s $work/links ]] || fail "links to missing files or headings"
