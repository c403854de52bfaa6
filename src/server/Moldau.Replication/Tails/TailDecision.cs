using static Moldau.Replication.Tails.TailAction;

namespace Moldau.Replication.Tails;

/// <summary>
/// Decides what a starting broker does with the answer of another replica, when its own log may have lost its end
/// (docs/design/crash-recovery.md#comparing-tails). "The log" is the local one, and "the replica" the one that has answered. Only records
/// that continue the log are copied, only the current leader can confirm that the log is complete, and no verdict truncates the log.
/// </summary>
public static class TailDecision
{
    private const string LacksNext = "has later records, but not the next ones";

    private static readonly TailVerdict Unanswered = new(AskAgain, "has not told what follows the log"),
        NothingMore = new(Skip, "has nothing that continues the log"),
        Complete = new(Finish, "leads, and has no committed record that the log lacks");

    /// <summary>Returns the verdict on an answer.</summary>
    public static TailVerdict Decide(in TailFacts log, in TailAnswer answer)
    {
        if (BeginsLater(log, answer))
            return WithLaterStart(log, answer);
        if (!log.IsAskedWithoutEpoch && (answer.DivergesInDamage || ContradictsUnconfirmedEpoch(log, answer)))
            return new(AskWithoutEpoch, "contradicts the epoch of damaged records");
        return answer.Outcome switch
        {
            ReadOutcome.Read when IsFromBeforeTruncation(log, answer) => Lacks(log, log.End + 1, "has committed other records"),
            ReadOutcome.Read => WithRead(log, answer),
            ReadOutcome.Tiered => Lacks(log, log.End + 1, "has the next records only in tiered storage"),
            ReadOutcome.Damaged when answer.HighWatermark > log.End => Lacks(log, answer.HighWatermark, LacksNext),
            ReadOutcome.OutOfRange when answer.LogStart > log.End => new(ReportLack, LacksNext),
            ReadOutcome.Failed => Unanswered,
            _ => NothingMore,
        };
    }

    /// <summary>Returns the verdict for a broker that has no log of the partition, and has therefore fetched from offset 1.</summary>
    public static TailVerdict DecideWithoutLog(int leaderEpoch, in TailAnswer answer)
    {
        long committedEnd = Math.Max(0, Math.Max(answer.HighWatermark, answer.LogStart));
        // A high watermark of 0 may be outdated after a crash, so any record may be committed. The exception is the leader of epoch 0:
        // it has never restarted, so its high watermark is current.
        if (committedEnd > 0 || answer.LeaderEnd > 0 || (answer.IsInLog && !(answer.LeadsIn == 0 && leaderEpoch == 0)))
            return new(Append, "has records that may be committed", committedEnd);
        return answer.LeadsIn >= leaderEpoch ? Complete
            : answer.Outcome == ReadOutcome.Failed ? Unanswered
            : NothingMore;
    }

    /// <summary>
    /// Returns how outdated the records of a replica may be: 0 in the current leader epoch, and 3 or more in an earlier one. Within an
    /// epoch, the leader ranks before its followers. It may still commit other records than theirs, with a fetch of this broker's last run.
    /// </summary>
    /// <remarks>A replica that cannot be elected may lack the records of an epoch that it knows, so the epoch of its records counts.</remarks>
    public static int RankOf(in TailFacts log, in TailAnswer answer) =>
        log.LeaderEpoch - (answer.LeadsIn ?? (answer.IsEligible ? answer.FollowsIn : answer.FirstEpoch)) is int behind and > 0
            ? (2 * behind) + (answer.LeadsIn is null ? 2 : 1)
            : 0;

    /// <summary>Returns whether the replica's log start offset is beyond the end of the log.</summary>
    public static bool BeginsLater(in TailFacts log, in TailAnswer answer) =>
        answer.IsInLog ? answer.From != log.End : answer.Outcome == ReadOutcome.OutOfRange && answer.LogStart > answer.From;

    // OFFSET_OUT_OF_RANGE does not tell whether the epochs match, so the broker asks again from the replica's start. If they then diverge,
    // an unclean election has left the replica behind, and its records do not count as committed.
    private static TailVerdict WithLaterStart(in TailFacts log, in TailAnswer answer) =>
        answer.IsInLog
            ? new(ReportLack, LacksNext, answer.DivergesAt is null ? answer.From : 0)
            : new(log.IsElectionUnclean ? ReportLack : AskFromStart, LacksNext);

    private static TailVerdict WithRead(in TailFacts log, in TailAnswer answer)
    {
        // The log has all that the leader had at its first answer. Later records of the leader's epoch are not committed yet, unless they
        // are below its high watermark.
        bool isUncommitted =
            log.End >= Math.Max(answer.HighWatermark, answer.LeaderEnd ?? 0) && (answer.FirstEpoch ?? log.LastEpoch) == log.LeaderEpoch;
        bool hasNothing = answer is { DivergesAt: not null } or { FirstEpoch: null, HadRoom: true };
        if (answer.LeadsIn == log.LeaderEpoch && (isUncommitted || hasNothing))
            return Complete;
        if (hasNothing || answer.FirstEpoch > log.LeaderEpoch)
            return NothingMore;
        if (answer.FirstEpoch is null)
            return Unanswered;
        return answer.Continues ? new(Append, "continues the log", answer.HighWatermark) : new(ReportLack, LacksNext, answer.HighWatermark);
    }

    // The last epoch of the log is a guess if its end is damaged. If an eligible replica diverges from that epoch, the guess is wrong or
    // the records were never committed.
    private static bool ContradictsUnconfirmedEpoch(in TailFacts log, in TailAnswer answer) =>
        log.IsEpochUnconfirmed
        && answer.LeadsIn != log.LeaderEpoch
        && answer is { IsEligible: true } and ({ DivergesAt: not null } or { Outcome: ReadOutcome.OutOfRange });

    // The replica has committed other records after the divergence, so the log is an older copy from before its truncation. The exception
    // is a replica that an unclean election has left behind.
    private static bool IsFromBeforeTruncation(in TailFacts log, in TailAnswer answer) =>
        answer.HighWatermark > answer.DivergesAt
        && log.LastEpoch < log.LeaderEpoch
        && (answer.IsEligible || !MayFollowUncleanElection(log));

    // The winner of an unclean election stores its new epoch at once, and raises its high watermark to its log end.
    private static bool MayFollowUncleanElection(in TailFacts log) =>
        log.IsElectionUnclean || log.LatestEpoch > log.LastEpoch || log.IsEndCommitted;

    // A stored epoch without records shows that the log already ended here when that epoch began, as after an unclean election. The later
    // records of the replica then do not count as committed.
    private static TailVerdict Lacks(in TailFacts log, long end, string reason) =>
        new(ReportLack, reason, log.LatestEpoch == log.LastEpoch ? end : 0);
}
