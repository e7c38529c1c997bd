#!/usr/bin/env bash
# Compares the four stages of the flash sale on two warm instances, with 64 concurrent buyers. The stages take turns in
# rotating order. Each turn is a complete sale, whose stock is chosen so that it lasts about the same time in every stage.
# Fails unless stage 1 oversells and the other stages sell exactly the stock. Takes about four minutes by default.

usage() {
  cat >&2 <<'END'
Usage: stages.sh [-r ROUNDS] [-t SECONDS] [-w SECONDS] [-l MICROSECONDS,...] [-o]
  -r  rounds for each latency (default 5)
  -t  duration of a turn (default 3)
  -w  duration of the warm-up (default 30)
  -l  latencies added to each database round trip, up to 10000 (default 0,1000)
  -o  enable the optimizing JIT compiler, which needs a longer warm-up, such as -w 150 on two cores
A short run: stages.sh -r 2 -t 1 -w 5
END
  exit 2
}

rounds=5 turn_seconds=3 warm_up_seconds=30 latencies=0,1000 optimize=false
while getopts r:t:w:l:oh option; do
  case $option in
    r) rounds=$OPTARG ;;
    t) turn_seconds=$OPTARG ;;
    w) warm_up_seconds=$OPTARG ;;
    l) latencies=$OPTARG ;;
    o) optimize=true ;;
    *) usage ;;
  esac
done
positive='[1-9][0-9]*' micros='(0|[1-9][0-9]{0,3}|10000)'
[[ $OPTIND -gt $# && "$rounds $turn_seconds $warm_up_seconds $latencies" =~ ^$positive\ $positive\ (0|$positive)\ $micros(,$micros)*$ ]] || usage

source "$(dirname "$0")/common.sh"
export LC_NUMERIC=C

send() { # METHOD URL JSON : prints the response, or fails with it
  local response
  response=$(curl -sS --fail-with-body -X "$1" -H 'Content-Type: application/json' -d "$3" "$2") || { echo "$response" >&2; return 1; }
  echo "$response"
}

figure() { grep -o "\"label\":\"$1\"[^}]*" <<<"$report" | field value; }

turn() { # STAGE SECONDS : runs one sale; sets report and rate[STAGE]
  local stock=$((rate[$1] * $2))
  stock=$((stock < 200 ? 200 : stock > 100000 ? 100000 : stock))
  report=$(send POST "$one_url/api/proofs/flash-sale/$1" "{\"size\":$stock}")
  rate[$1]=$(figure "Orders per second")
}

unmeasured_round() { for stage in 1 2 3 4; do turn "$stage" 1; done; }

reset_rates() { rate=([1]=200 [2]=200 [3]=200 [4]=2000); }

quantile() { # FRACTION FORMAT "NUMBER..." : interpolates between the two nearest numbers
  printf '%s\n' $3 | sort -n | awk -v q="$1" -v format="$2" '
    { x[NR] = $1 }
    END { at = 1 + q * (NR - 1); i = int(at); printf format, x[i] + (at - i) * (x[i + 1] - x[i]) }'
}

measure() { # MICROSECONDS : runs the rounds with this latency; appends to summary
  local round position stage round_trip ratio ratios='' rates=() p99s=() oversold=() inexact=0 single=0
  send PUT "$two_url/api/database-latency" "{\"micros\":$1}" >/dev/null
  round_trip=$(send PUT "$one_url/api/database-latency" "{\"micros\":$1}" | field medianMicros)
  local title="Added database latency: $1 us (SELECT 1 takes $round_trip us)"
  echo "$title"
  reset_rates
  unmeasured_round
  for ((round = 0; round < rounds; round++)); do
    for position in 0 1 2 3; do
      stage=$(((round + position) % 4 + 1))
      turn "$stage" "$turn_seconds"
      rates[stage]+=" ${rate[stage]}"
      p99s[stage]+=" $(figure "p99, ms")"
      oversold[stage]=$((${oversold[stage]:-0} + $(figure "Oversold units")))
      [[ $stage == 1 || $(field holds <<<"$report") == true ]] || { inexact=$((inexact + 1)); echo "$report"; }
      [[ $(field instances <<<"$report") == 2 ]] || single=$((single + 1))
      echo "  round $((round + 1)), stage $stage: $(figure Orders) orders, ${rate[stage]} per second"
    done
    ratio=$(awk "BEGIN { printf \"%.2f\", ${rate[4]} / ${rate[3]} }")
    ratios+=" $ratio"
    echo "  round $((round + 1)), stage 4 / stage 3: $ratio"
  done
  expect "sales that did not use two instances" 0 "$single"
  expect "sales of stages 2 to 4 with a wrong number of orders" 0 "$inexact"
  expect "stage 1 oversells" true "$( ((oversold[1] > 0)) && echo true || echo false)"

  summary+=("" "$title" "  stage  orders/s (median)  p99 in ms (median)  oversold units (total)")
  for stage in 1 2 3 4; do
    summary+=("  $stage$(quantile 0.5 %23.0f "${rates[stage]}")$(quantile 0.5 %20.0f "${p99s[stage]}")$(printf %24d "${oversold[stage]}")")
  done
  summary+=("  stage 4 / stage 3: median $(quantile 0.5 %.1f "$ratios"), quartiles $(quantile 0.25 %.1f "$ratios") to $(quantile 0.75 %.1f "$ratios")")
}

if $optimize; then java_options=(-XX:+UseSerialGC); fi
properties=(spring.profiles.active=latency management.observations.enable.http.server.requests=false)
start one "${properties[@]}"
start two "${properties[@]}"

echo "Warming up for $warm_up_seconds s ..."
reset_rates
warm_at=$((SECONDS + warm_up_seconds))
while ((SECONDS < warm_at)); do unmeasured_round; done

summary=()
for latency in ${latencies//,/ }; do measure "$latency"; done
printf '%s\n' "${summary[@]}" ""
finish
