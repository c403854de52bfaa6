/*
 * One partition with three replicas and moldau.durability=fsync. README.md has the properties, the bounds and the simplifications.
 * A record is the leader epoch in which it was written. A set of replicas is a bit mask.
 */

#define NONE 3
#define ALL 7
#define BIT(r) (1 << (r))
#define IN(r, set) (((set) >> (r)) & 1)
#define SIZE(set) (IN(0, set) + IN(1, set) + IN(2, set))
#define WITHOUT(set, r) ((set) & ~BIT(r))
#define EACH(r) for (r : 0 .. 2)

#include "logs.h"

mtype = { Running, Down, Starting, Compared, Registered, Held }

typedef Broker {
    mtype phase = Running;
    byte log, flushed;
    bit admitsLoss;     /* it will register without its previous broker epoch */
    bit wasSkipped;     /* it was not eligible when it would have compared its log */

    /* A held replica neither leads nor follows. It keeps the ISR and ELR from before its registration, to rank its sources. */
    bit isHeld;
    byte eligibleBefore;

    /* The metadata that the broker has applied. Only a leader needs the ISR and the partition epoch. */
    byte knownLeader, knownEpoch = 1, knownIsr;
    bit isOutdated;

    /* PartitionState and InSyncReplicas of a leader. */
    byte highWatermark, position[3], proposal;
    bit hasRestartedMember
}

Broker b[3];

/* What the controller has committed. */
byte leader, epoch = 1, isr = ALL, elr, lastLeader = NONE;

/* History, which no step reads to decide anything but its bounds. */
byte committed, servedEpoch = 1, crashes, damaged = NONE;
bit wasNoticed, isExcused;

/* Temporary values. Each step clears them, so that they do not multiply the states. */
byte i, lowest, answering, holders, target, isDone;

#define RUNS(r) (b[r].phase == Running)
#define LEADS(r) (RUNS(r) && b[r].knownLeader == r)
#define FOLLOWS(f, l) (RUNS(f) && LEADS(l) && b[f].knownLeader == l && b[f].knownEpoch == b[l].knownEpoch)
#define END(r) LENGTH(b[r].log)
#define IS_OLD(l, at) (at < END(l) && RECORD(b[l].log, at) < b[l].knownEpoch)
#define EPOCH_START(l) (IS_OLD(l, 0) + IS_OLD(l, 1) + IS_OLD(l, 2))
#define HAS_MIN_ISR(l) (SIZE(b[l].knownIsr) >= MIN_ISR)
#define IS_CANDIDATE(r) (IN(r, isr | elr) || lastLeader == r)
#define MAXIMAL_ISR(l) (b[l].knownIsr | b[l].proposal)

/* ---- The controller ---- */

inline raisePartitionEpoch() {
    EACH(i) {
        b[i].isOutdated = LEADS(i); b[i].hasRestartedMember = 0;
        b[i].proposal = (LEADS(i) -> b[i].proposal : 0)
    }
}

/* PartitionChangeBuilder.PopulateElr */
inline setIsr(next) {
    target = next;
    elr = (SIZE(target) >= MIN_ISR -> 0 : (elr | isr) & ~target);
    isr = target;
    raisePartitionEpoch()
}

inline depose(r) {
    if
    :: leader == r -> lastLeader = r; leader = NONE; raisePartitionEpoch()
    :: else
    fi
}

/* Fencing, a controlled shutdown, a suspension or a demotion: at any time, whether the broker is healthy or not. */
inline remove(r) {
    IN(r, isr) -> setIsr(WITHOUT(isr, r)); depose(r)
}

/* PartitionChangeBuilder.Choose, with any order of preference. Replicas 1 and 2 are symmetric until the first election. */
inline elect(r) {
    epoch <= ELECTIONS && (epoch > 1 || r != 2) && leader != r && (IN(r, isr) || (isr == 0 && (IN(r, elr) || (elr == 0 && lastLeader == r)))) ->
    if
    :: isr == 0 -> setIsr(BIT(r))
    :: else -> raisePartitionEpoch()
    fi;
    leader = r; lastLeader = NONE; epoch++
}

/* AlterPartitionControl. The request may outlive its sender. */
inline acceptProposal(l) {
    b[l].proposal && !b[l].isOutdated && (!b[l].hasRestartedMember || BUG_NO_BROKER_EPOCH) ->
    setIsr(b[l].proposal)
}

inline refuseProposal(l) {
    b[l].proposal && !b[l].isOutdated -> b[l].proposal = 0; b[l].hasRestartedMember = 0
}

/* ClusterControl.Register. An intact broker stays in the ISR if no other member is heard, and `remove` covers the other case. */
inline register(r) {
    b[r].phase == Compared ->
    depose(r);
    if
    :: b[r].admitsLoss && IN(r, isr | elr) && !BUG_LOSS_STAYS_ELIGIBLE -> setIsr(WITHOUT(isr, r)); elr = WITHOUT(elr, r)
    :: else
    fi;
    EACH(i) { b[i].hasRestartedMember = !b[i].isOutdated && (b[i].hasRestartedMember || IN(r, b[i].proposal)) };
    b[r].admitsLoss = 0;
    if
    :: b[r].isHeld -> b[r].phase = Held
    :: b[r].wasSkipped && IS_CANDIDATE(r) && !BUG_NO_LATE_COMPARISON -> b[r].phase = Registered
    :: else -> b[r].phase = Running; apply(r)
    fi;
    b[r].wasSkipped = 0
}

/* ---- Running brokers. One with a stalled volume takes no `flush` and no `learn` step for a while. ---- */

inline forgetFollowers(r) {
    b[r].highWatermark = 0;
    EACH(i) { b[r].position[i] = 0 }
}

/* PartitionState.Apply */
inline apply(r) {
    if
    :: leader != r || b[r].knownEpoch != epoch -> forgetFollowers(r)
    :: else
    fi;
    b[r].knownLeader = leader; b[r].knownEpoch = epoch; b[r].knownIsr = (leader == r -> isr : 0);
    b[r].isOutdated = 0; b[r].proposal = 0; b[r].hasRestartedMember = 0;
    servedEpoch = (leader == r -> epoch : servedEpoch)
}

/* A follower that learns of a partition without a leader only stops fetching, which it may do at any time. */
inline learn(r) {
    RUNS(r) && (b[r].isOutdated || b[r].knownEpoch != epoch) -> apply(r)
}

inline produce(l) {
    LEADS(l) && END(l) < RECORDS -> b[l].log = APPENDED(b[l].log, b[l].knownEpoch)
}

inline flush(r) {
    RUNS(r) && b[r].flushed < END(r) -> b[r].flushed = END(r)
}

/* FetchedDataApplier: a response has the next record, or the point at which the logs diverge. */
inline copy(f, l) {
    FOLLOWS(f, l) && b[f].log != b[l].log ->
    follow(b[f].log, b[l].log);
    b[f].flushed = MIN(b[f].flushed, END(f))
}

/* FetchablePartitions and PartitionState.FollowerFetched: only below the high watermark may a fetch be ahead of the flush. */
inline fetch(f, l) {
    FOLLOWS(f, l) && IS_PREFIX(b[f].log, b[l].log) && (b[f].flushed == END(f) || END(f) < b[l].highWatermark + BUG_FETCH_AHEAD) ->
    b[l].position[f] = MAX(END(f), b[l].highWatermark);
    if
    :: !b[l].proposal && !IN(f, b[l].knownIsr) && END(f) >= b[l].highWatermark && (END(f) >= EPOCH_START(l) || BUG_EARLY_JOIN) ->
        b[l].proposal = b[l].knownIsr | BIT(f)
    :: else
    fi
}

/* PartitionState.RemoveLagging */
inline proposeWithout(f, l) {
    LAGGING && LEADS(l) && !b[l].proposal && IN(f, b[l].knownIsr) -> b[l].proposal = WITHOUT(b[l].knownIsr, f)
}

#define AWAITED(l) (BUG_EARLY_SHRINK && b[l].proposal -> b[l].proposal : MAXIMAL_ISR(l))

/* PartitionState.Advance. Records below the high watermark are acknowledged. */
inline advance(l) {
    LEADS(l) && b[l].highWatermark < END(l) && (HAS_MIN_ISR(l) || BUG_COMMIT_BELOW_MIN_ISR) ->
    lowest = (BUG_STALLED_LEADER_COMMITS -> END(l) : b[l].flushed);
    EACH(i) { lowest = (i != l && IN(i, AWAITED(l)) -> MIN(lowest, b[l].position[i]) : lowest) };
    b[l].highWatermark = MAX(b[l].highWatermark, lowest);
    /* Positions up to the high watermark all have the same effect. */
    EACH(i) { b[l].position[i] = MAX(b[l].position[i], b[l].highWatermark) };
    target = PREFIX(b[l].log, b[l].highWatermark);
    assert(IS_PREFIX(target, committed) || IS_PREFIX(committed, target));
    committed = MAX(committed, target)
}

/* ---- Crashes and starts ---- */

/* A power cut. A killed process keeps its page cache, which is the same as a flush before the crash. */
inline crash(r) {
    b[r].phase != Down && crashes < CRASHES ->
    crashes++;
    b[r].phase = Down; b[r].log = PREFIX(b[r].log, b[r].flushed); b[r].knownEpoch = 0; b[r].knownIsr = 0;
    b[r].wasSkipped = 0;
    b[r].knownLeader = NONE; b[r].proposal = (b[r].isOutdated -> 0 : b[r].proposal); b[r].isOutdated = 0;
    forgetFollowers(r)
}

/* The other replicas that have flushed all acknowledged records. */
inline findHolders(r) {
    holders = 0;
    EACH(i) { holders = holders | (i != r && IS_PREFIX(committed, b[i].log) && b[i].flushed >= LENGTH(committed) -> BIT(i) : 0) }
}

/* Flushed records are gone. The start either notices damage, or takes it for a torn write. */
inline loseTail(r, count, isNoticed) {
    LOST_TAIL && damaged == NONE && b[r].phase == Down && END(r) >= count ->
    damaged = r; wasNoticed = isNoticed;
    b[r].flushed = END(r) - count; b[r].log = PREFIX(b[r].log, b[r].flushed); b[r].admitsLoss = isNoticed;
    findHolders(r);
    /* Exception 1: it was the only copy. */
    isExcused = MIN_ISR == 1 && !holders && !IS_PREFIX(committed, b[r].log)
}

inline start(r) {
    b[r].phase == Down -> b[r].phase = Starting
}

#define UP ((b[0].phase != Down) | (b[1].phase != Down) << 1 | (b[2].phase != Down) << 2)

/* ComparedReplica.RankOf and TailDecision.RankOf. The loss of a leader raises no epoch here, so it counts as one more. */
#define BEST_RANK(r, s) (s == leader -> 0 : (IN(s, b[r].eligibleBefore) -> 1 : 2))
#define KNOWS_LEADER(s) (!RUNS(s) || (b[s].knownEpoch == epoch && b[s].knownLeader == leader))
#define BEHIND(known) (epoch + (leader == NONE) - (known))
#define BEHIND_BY(r, s) \
    (LEADS(s) || IN(s, b[r].eligibleBefore) -> (KNOWS_LEADER(s) -> 0 : BEHIND(b[s].knownEpoch)) : BEHIND(RECORD(b[s].log, END(r))))
#define RANK(r, s) (BUG_STALE_FOLLOWER_FIRST || !BEHIND_BY(r, s) -> BEST_RANK(r, s) : 2 * BEHIND_BY(r, s) + 1 + !LEADS(s))

/* Prospect.LastPresent: no other replica is sure to be elected first. */
#define IS_LAST(r) (IS_CANDIDATE(r) && !WITHOUT(elr | (isr & UP), r))

#define ANSWERS_FOR_ALL(s) (LEADS(s) && KNOWS_LEADER(s))

/* TailDecision: replica r takes what continues its log from replica s. */
inline ask(r, s) {
    if
    :: !isDone && IN(s, UP) && IS_PREFIX(b[r].log, b[s].log) ->
        lowest = (ANSWERS_FOR_ALL(s) && BUG_ONLY_COMMITTED -> MAX(b[s].highWatermark, EPOCH_START(s)) : END(s));
        b[r].flushed = MAX(END(r), lowest); b[r].log = PREFIX(b[s].log, b[r].flushed)
    :: else
    fi;
    isDone = isDone || ANSWERS_FOR_ALL(s)
}

/* TailRecovery: a candidate asks the others in the order of their ranks. `first` breaks ties. */
inline askAll(r, first) {
    answering = 3 - r - first;
    answering = (RANK(r, answering) < RANK(r, first) -> answering : first);
    ask(r, answering);
    answering = 3 - r - answering;
    ask(r, answering)
}

inline completeTail(r, first) {
    b[r].eligibleBefore = isr | elr;
    isDone = !IS_CANDIDATE(r) || BUG_NO_COMPARISON;
    askAll(r, first);
    findHolders(r);
    /* Exception 2: the loss was not noticed, and every intact replica is down. */
    isExcused = damaged == r && !wasNoticed && IS_CANDIDATE(r) && !IS_PREFIX(committed, b[r].log) && !(holders & UP)
}

/* StartRecovery and ReplicaHolding */
inline compare(r, first) {
    b[r].phase == Starting ->
    completeTail(r, first);
    b[r].phase = Compared; b[r].wasSkipped = !IS_CANDIDATE(r);
    b[r].isHeld = (b[r].admitsLoss || b[r].isHeld) && IS_LAST(r) && UP != ALL && !BUG_NO_HOLD;
    b[r].eligibleBefore = (b[r].isHeld -> b[r].eligibleBefore : 0)
}

/* StartRecovery.CompareLateAsync: a proposal from before the crash has added the replica between its comparison and its registration. */
inline compareLate(r, first) {
    b[r].phase == Registered ->
    completeTail(r, first);
    b[r].eligibleBefore = 0; b[r].phase = Running;
    apply(r)
}

/* HeldReplicas: the hold ends when another replica leads first, or after a comparison with all of them. */
inline release(r, first) {
    b[r].phase == Held && (!IS_LAST(r) || UP == ALL) ->
    isDone = !IS_LAST(r);
    askAll(r, first);
    b[r].isHeld = 0; b[r].eligibleBefore = 0; b[r].phase = Running;
    apply(r)
}

/* ---- Properties ---- */

#define LACKS_COMMITTED(l) (LEADS(l) && b[l].knownEpoch == servedEpoch && !IS_PREFIX(committed, b[l].log))

/* IsrCheck. What a replica knows only grows, so that answers which arrive later cannot confirm more than these. */
#define ASKED(l) (BUG_CONFIRM_WITHOUT_PROPOSED -> b[l].knownIsr : MAXIMAL_ISR(l))
#define AGREES(f, l) (!IN(f, ASKED(l)) || (RUNS(f) && b[f].knownEpoch <= b[l].knownEpoch))
#define IS_CONFIRMED(l) (LEADS(l) && (HAS_MIN_ISR(l) || BUG_CONFIRM_BELOW_MIN_ISR) && AGREES(0, l) && AGREES(1, l) && AGREES(2, l))

#define CLEAR i = 0; lowest = 0; answering = 0; holders = 0; target = 0; isDone = 0
#define STEP(action) :: d_step { action; printf(#action); printf("\n"); CLEAR }
#define PAIR(r, s) \
    STEP(copy(r, s)) STEP(fetch(r, s)) STEP(proposeWithout(r, s)) \
    STEP(compare(r, s)) STEP(compareLate(r, s)) STEP(release(r, s))
#define REPLICA(r) \
    :: LACKS_COMMITTED(r) -> assert(acknowledgedRecordIsKept) \
    :: IS_CONFIRMED(r) && b[r].knownEpoch < servedEpoch -> assert(replacedLeaderIsNotConfirmed) \
    STEP(produce(r)) STEP(flush(r)) STEP(advance(r)) STEP(learn(r)) \
    STEP(remove(r)) STEP(elect(r)) STEP(acceptProposal(r)) STEP(refuseProposal(r)) \
    STEP(crash(r)) STEP(start(r)) STEP(register(r)) \
    STEP(loseTail(r, 1, 0)) STEP(loseTail(r, 1, 1)) STEP(loseTail(r, 2, 0)) STEP(loseTail(r, 2, 1))

/* Always false: they give their names to a violation. */
bool acknowledgedRecordIsKept, replacedLeaderIsNotConfirmed;

active proctype partition() provided (!isExcused) {
    b[0].knownIsr = ALL;
    do
    REPLICA(0) REPLICA(1) REPLICA(2)
    PAIR(0, 1) PAIR(0, 2) PAIR(1, 0) PAIR(1, 2) PAIR(2, 0) PAIR(2, 1)
    od
}
