using static Moldau.Replication.Tails.TailAction;

namespace Moldau.Replication.Tails;

/// <summary>
/// Decides what the answer of another replica means for a log that may have lost its end (docs/adr/0011). Only records that continue the
/// log are copied, only a running leader answers for all replicas, and no verdict truncates anything.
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

    /// <summary>Returns the verdict for a broker that has no trace of the log, and has asked for offset 1.</summary>
    public static TailVerdict DecideWithoutLog(int leaderEpoch, in TailAnswer answer)
    {
        long committedEnd = Math.Max(0, Math.Max(answer.HighWatermark, answer.LogStart));
        // A high watermark may be from before a crash, except that of the first leader while it runs.
        if (committedEnd > 0 || answer.LeaderEnd > 0 || (answer.IsInLog && !(answer.LeadsIn == 0 && leaderEpoch == 0)))
            return new(Append, "has records that may be committed", committedEnd);
        return answer.LeadsIn >= leaderEpoch ? Complete
            : answer.Outcome == ReadOutcome.Failed ? Unanswered
            : NothingMore;
    }

    /// <summary>Returns whether an answer is about a replica that begins after the end of the log.</summary>
    public static bool BeginsLater(in TailFacts log, in TailAnswer answer) =>
        answer.IsInLog ? answer.From != log.End : answer.Outcome == ReadOutcome.OutOfRange && answer.LogStart > answer.From;

    // A refusal has compared no epochs. A replica that an unclean election has left behind lacks the latest epoch of the log.
    private static TailVerdict WithLaterStart(in TailFacts log, in TailAnswer answer) =>
        answer.IsInLog
            ? new(ReportLack, LacksNext, answer.DivergesAt is null ? answer.From : 0)
            : new(log.IsElectionUnclean ? ReportLack : AskFromStart, LacksNext);

    private static TailVerdict WithRead(in TailFacts log, in TailAnswer answer)
    {
        // What a leader has appended in its own epoch since its first answer is committed only below its high watermark.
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

    // If an eligible replica contradicts an unconfirmed epoch, either that epoch is wrong or its records were never committed.
    private static bool ContradictsUnconfirmedEpoch(in TailFacts log, in TailAnswer answer) =>
        log.IsEpochUnconfirmed
        && answer.LeadsIn != log.LeaderEpoch
        && answer is { IsEligible: true } and ({ DivergesAt: not null } or { Outcome: ReadOutcome.OutOfRange });

    // Other records after the divergence were not committed without this replica, unless an unclean election has left their owner behind.
    private static bool IsFromBeforeTruncation(in TailFacts log, in TailAnswer answer) =>
        answer.HighWatermark > answer.DivergesAt
        && log.LastEpoch < log.LeaderEpoch
        && (answer.IsEligible || !MayFollowUncleanElection(log));

    // The winner stores a later epoch, and commits the end of the log.
    private static bool MayFollowUncleanElection(in TailFacts log) =>
        log.IsElectionUnclean || log.LatestEpoch > log.LastEpoch || log.IsEndCommitted;

    // An epoch without records shows that the log has ended here before, as after an unclean election.
    private static TailVerdict Lacks(in TailFacts log, long end, string reason) =>
        new(ReportLack, reason, log.LatestEpoch == log.LastEpoch ? end : 0);
}
