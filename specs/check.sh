#!/usr/bin/env bash
# Checks the models with spin and a C compiler. README.md explains them.
#
#   specs/check.sh                         the next two parts
#   specs/check.sh models                  each model holds within its bounds
#   specs/check.sh bugs                    each planted bug is found
#   specs/check.sh sample [BITS]           a partial search with two records, elections and crashes, in 2^BITS bits of memory
#   specs/check.sh MODEL [NAME=VALUE...]   one search with other bounds or a bug; prints the shortest counterexample
set -euo pipefail
specs=$(cd "$(dirname "$0")" && pwd)

for tool in spin gcc; do
  command -v $tool >/dev/null || { echo "specs: $tool is missing; install it, or run tests/support/install-tools.sh --long" >&2; exit 2; }
done
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

fail() { echo "specs: $*" >&2; exit 1; }

counterexample() { spin -t -T model.pml | grep -E '^[a-zA-Z]+\(|failed assertion'; }

# Writes pan.c, the search of a model with settings.
generate() {
  local model=$1 setting
  shift
  for setting in "$@"; do
    grep -qw -- "${setting%=*}" "$specs/$model.pml" || fail "$model.pml has no setting ${setting%=*}"
  done
  {
    for setting in $(grep -o 'BUG_[A-Z_]*' "$specs/$model.pml" | sort -u | sed 's/$/=0/') \
      RECORDS=1 MIN_ISR=2 ELECTIONS=1 CRASHES=1 LOST_TAIL=1 LAGGING=0 EPOCHS=3 DAMAGES=1 "$@"; do
      printf '#undef %s\n#define %s %s\n' "${setting%=*}" "${setting%=*}" "${setting#*=}"
    done
    echo "#include \"$specs/$model.pml\""
  } >model.pml
  spin -a model.pml
}

# Searches all states, breadth first. Sets `outcome` to "holds" or "violated", and fails if the search was cut short.
search() {
  local optimize=$1 model=$2
  shift 2
  generate "$model" "$@"
  gcc "$optimize" -w -DSAFETY -DNOREDUCE -DBFS -DMEMLIM=6000 -o pan pan.c
  ./pan -E -n -w25 >result || true
  if grep -q 'assertion violated' result; then
    outcome=violated
  elif grep -q 'errors: 0' result && ! grep -qE 'not completed|too small|MEMLIM|out of memory' result; then
    outcome=holds
  else
    fail "the search of $model is incomplete: $(cat result)"
  fi
  echo "$model $*: $outcome, $(awk '/states, stored/ { print $1 }' result) states"
}

holds() {
  search -O1 "$@"
  [ "$outcome" = holds ] || fail "counterexample:"$'\n'"$(counterexample)"
}

finds() {
  search -O0 "$@"
  [ "$outcome" = violated ] || fail "the planted bug was not found"
}

models() {
  holds replication CRASHES=2
  holds replication CRASHES=2 MIN_ISR=1
  holds replication CRASHES=0 RECORDS=2 LAGGING=1
  holds replication ELECTIONS=2
  holds replication ELECTIONS=2 MIN_ISR=1
  holds quorum RECORDS=2
}

# Each within bounds that a search above includes.
bugs() {
  finds replication BUG_EARLY_SHRINK=1 CRASHES=0 LAGGING=1
  finds replication BUG_EARLY_JOIN=1 CRASHES=0 ELECTIONS=2
  finds replication BUG_COMMIT_BELOW_MIN_ISR=1 CRASHES=0
  finds replication BUG_CONFIRM_BELOW_MIN_ISR=1 CRASHES=0
  finds replication BUG_CONFIRM_WITHOUT_PROPOSED=1 CRASHES=0
  finds replication BUG_STALLED_LEADER_COMMITS=1 MIN_ISR=1 LOST_TAIL=0
  finds replication BUG_FETCH_AHEAD=1 MIN_ISR=1 LOST_TAIL=0 CRASHES=2
  finds replication BUG_NO_BROKER_EPOCH=1
  finds replication BUG_NO_COMPARISON=1
  finds replication BUG_NO_LATE_COMPARISON=1
  finds replication BUG_ONLY_COMMITTED=1
  finds replication BUG_STALE_FOLLOWER_FIRST=1 ELECTIONS=2
  finds replication BUG_LOSS_STAYS_ELIGIBLE=1 CRASHES=2
  finds replication BUG_NO_HOLD=1 MIN_ISR=1 CRASHES=2
  local bug
  for bug in VOTES_BY_SHORT_LOG STANDS_WITH_LOSS ONE_END_SUFFICES VOTES_AGAIN REUSES_EPOCH FETCHES_WITH_ID UNNOTICED_ROLLBACK; do
    finds quorum "BUG_$bug=1" EPOCHS=2
  done
  finds quorum BUG_RESTART_ENDS_NEW_DISK=1 RECORDS=2 EPOCHS=2
  finds quorum BUG_NEW_DISK_STANDS=1 RECORDS=2 EPOCHS=2
}

# Too many states to store. This search keeps three bits of a hash for each, and so skips those whose bits are taken.
sample() {
  local hashBits=${1:-28}
  generate replication RECORDS=2 ELECTIONS=2 CRASHES=2
  gcc -O2 -w -DSAFETY -DNOREDUCE -DBITSTATE -o pan pan.c
  ./pan -E -n -m1000000 "-w$hashBits" >result || true
  grep -q 'errors: 0' result || fail "counterexample:"$'\n'"$(counterexample)"
  echo "replication RECORDS=2 ELECTIONS=2 CRASHES=2: no violation in a sample of $(awk '/states, stored/ { print $1 }' result) states"
}

case ${1:-all} in
  all) models; bugs ;;
  models) models ;;
  bugs) bugs ;;
  sample) sample "${2:-}" ;;
  replication | quorum) holds "$@" ;;
  *) echo "usage: specs/check.sh [models | bugs | sample [BITS] | replication [NAME=VALUE...] | quorum [NAME=VALUE...]]" >&2; exit 2 ;;
esac
