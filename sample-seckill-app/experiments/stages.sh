#!/usr/bin/env bash
# The four stages of the flash sale over two instances, 64 buyers at a time, in three rounds: stage 1 oversells, the others
# sell exactly the stock. Prints how much faster stage 4 is than stage 3. An argument is the stock, 5000 if left out.
source "$(dirname "$0")/common.sh"

prove() { # STAGE STOCK : prints the report
  curl -sS --fail-with-body -X POST -H 'Content-Type: application/json' -d "{\"size\":$2}" "$one_url/api/proofs/flash-sale/$1"
}

figure() { grep -o "\"label\":\"$1\"[^}]*" <<<"$report" | field value; }

stock=${1:-5000}
start one
start two
echo "Warming up ..."
prove 3 1000 >/dev/null
prove 4 5000 >/dev/null
rate=()
for round in 1 2 3; do
  for stage in 1 2 3 4; do
    report=$(prove "$stage" "$stock")
    rate[stage]=$(figure "Orders per second")
    echo "round $round, stage $stage: $(figure Orders) orders, ${rate[stage]} a second, p99 $(figure "p99, ms") ms"
    ((stage == 1)) && exact=false || exact=true
    expect "exactly the stock, nobody twice" "$exact" "$(field holds <<<"$report")"
  done
  tenths=$((rate[4] * 10 / rate[3]))
  echo "round $round: stage 4 is $((tenths / 10)).$((tenths % 10)) times stage 3"
done
finish
