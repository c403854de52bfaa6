#!/usr/bin/env bash
# Runs a series of chaos runs. The exit code is 0 if each ends as expected. MOLDAU_FIRST_SEED chooses other seeds.
#
#   tests/suites/chaos/suite.sh [quick | full | layouts | proof] [NODES] [OUT]
#
#   quick     three runs, each with 90 s of faults
#   full      every group of faults, on three nodes
#   layouts   separate controllers, and five nodes
#   proof     weakened clients and damaged nodes: each run must violate the invariants that are named for it
set -u
here=$(cd "$(dirname "$0")" && pwd)
series=${1:-quick}
nodes=${2:-moldau,moldau,moldau}
first_kind=${nodes%%,*}
seed=${MOLDAU_FIRST_SEED:-1}
status=0

case $series in
  quick | full | layouts | proof) ;;
  *) sed -n '2,9s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
out=${3:-$(mktemp -d "${TMPDIR:-/tmp}/chaos-suite.XXXXXX")}
mkdir -p "$out"

# expect OUTCOME NAME OPTION...   The outcome is "pass", or the invariants that must be violated.
expect() {
  local expected=$1 name=$2 log=$out/$2.txt actual invariant result=ok
  shift 2
  seed=$((seed + 1))
  "$here/run.py" --out "$out/$name" --nodes "$nodes" --seed "$seed" "$@" >"$log" 2>&1
  actual=$(awk '$1 == "VIOLATED" { print $2 } $0 == "VERDICT PASS" { print "pass" }' "$log" | paste -sd , -)
  for invariant in ${expected//,/ }; do
    [[ ,$actual, = *,$invariant,* ]] || result=WRONG status=1
  done
  printf '%-6s %-10s expected %s, got %s\n' "$result" "$name" "$expected" "${actual:-no verdict: $(tail -1 "$log")}"
  grep -o 'skipped the .*' "$log" | sed 's/^/       /'
}

case $series in
  quick)
    expect pass kill --faults kill,pause --seconds 90
    expect pass partition --faults partition --seconds 90
    expect pass disk --faults disk,admin --seconds 90
    ;;
  full)
    expect pass kill --faults kill --seconds 180
    expect pass pause --faults pause,term --seconds 120
    expect pass partition --faults partition --seconds 180
    expect pass net --faults net,pause1 --seconds 90
    expect pass disk --faults disk,diskfull --seconds 120
    expect pass admin --faults admin,kill1 --seconds 120
    expect pass all --faults kill,pause,partition,net,disk,admin,term --seconds 300
    ;;
  layouts)
    expect pass strand --controllers "$first_kind" --faults strand,kill1,iso-all --seconds 120
    expect pass separate --controllers "$nodes" --faults kill,partition --seconds 120
    expect pass five --nodes "$nodes,$first_kind,$first_kind" --faults ring,split,kill2,pause2 --seconds 120
    ;;
  proof)
    expect lost acks1 --faults iso-peers --client acks=1 --workload append --rounds 3 --seed 13
    expect lost,divergence unclean --controllers "$first_kind" --faults strand --weak unclean --client minisr=1 --workload append \
      --rounds 2 --seconds 90 --seed 14
    expect lost tearall --faults tearall --workload append --rounds 1 --seed 18
    expect duplicate noidem --faults pause1,slow --weak noidem --workload append --rounds 5 --seed 16
    expect aborted-read,commit-back,lso-stuck,replicas,meta-lost dirty --faults none --weak dirty,commitback,hang --plant flip,meta \
      --seconds 20 --seed 12
    expect eos-lost noeos --faults none --weak noeos --workload txn --seconds 30 --seed 19
    expect eos-duplicate lateeos --faults none --weak lateeos --workload txn --seconds 30 --seed 20
    expect isr dead --faults none --plant dead --workload append --seconds 5 --seed 21
    ;;
esac
echo "logs in $out"
exit $status
