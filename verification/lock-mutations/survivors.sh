# Names the mutations and compares the survivors with their list, for .ci/steps/mutations.sh. A name identifies exactly one
# mutation, so that the explanation of a harmless survivor cannot apply to another one. It contains no line number.
#
# The columns of a result file are status, name, line and failed test.

# Converts PIT's XML report to a result file. A name ends with the mutated line of the sources in the given directory.
read_pit_report() {
  awk -v sources="$1" -v OFS='\t' '
    function element(name,  text) {
      if (!match($0, "<" name ">[^<]*")) return ""
      text = substr($0, RSTART + length(name) + 2, RLENGTH - length(name) - 2)
      gsub(/&lt;/, "<", text); gsub(/&gt;/, ">", text)
      return text
    }
    function source_line(file, number,  line, count) {
      if (!((file, 1) in lines)) while ((getline line <file) > 0) lines[file, ++count] = line
      line = lines[file, number]
      gsub(/[ \t]+/, " ", line); gsub(/^ | $/, "", line)
      return line
    }
    /^<mutation / {
      split($0, attributes, "\047")
      status = attributes[4]
      class = directory = element("mutatedClass"); method = element("mutatedMethod"); kind = element("mutator")
      sub(/[^.]*$/, "", directory); gsub(/\./, "/", directory)
      sub(/.*\./, "", class); sub(/\$[0-9]+$/, "", method); sub(/.*\./, "", kind); sub(/Mutator/, "", kind)
      text = source_line(sources "/" directory element("sourceFile"), element("lineNumber"))
      print (status ~ /^(KILLED|TIMED_OUT|MEMORY_ERROR)$/) ? "DETECTED" : "SURVIVED", class " " method ": " kind " in " text,
        element("lineNumber"), element("killingTest") " (" status ")", element("mutatedMethod"), element("index")
    }' | LC_ALL=C sort -t $'\t' -k 3,3n -k 5,5V -k 6,6n | cut -f 1-4
}

# Appends a position such as [2/3] to the names that occur more than once in a result file.
number_duplicates() {
  sort -s -t $'\t' -k 3,3n "$1" >"$work/sorted"
  awk -F '\t' -v OFS='\t' 'NR == FNR { total[$2]++; next }
    total[$2] > 1 { position = ++seen[$2]; $2 = $2 " [" position "/" total[$2] "]" }
    { print }' "$work/sorted" "$work/sorted" | LC_ALL=C sort -s -t $'\t' -k 2,2 >"$1"
}

# Fails if a result file has a survivor that a list does not explain. A part without survivors needs no list.
check_survivors() {
  local part=$1 results=$2 list=$3 total survivors unexplained
  [[ -f $list ]] || list=/dev/null
  sed -n 's/^\([^#].*\) -- .*/\1/p' "$list" | sort >"$work/listed"
  awk -F '\t' '$1 == "SURVIVED" { print $2 }' "$results" | sort >"$work/survivors"
  comm -13 "$work/listed" "$work/survivors" | sed 's/^/Unexplained survivor: /' | tee "$work/unexplained"
  comm -23 "$work/listed" "$work/survivors" | sed 's/^/Listed, but not a survivor of this run: /'
  total=$(wc -l <"$results") survivors=$(wc -l <"$work/survivors") unexplained=$(wc -l <"$work/unexplained")
  report "Mutations $part: $total, of which $((total - survivors)) detected, $((survivors - unexplained)) listed, $unexplained unexplained"
  ((total > 0 && unexplained == 0))
}
