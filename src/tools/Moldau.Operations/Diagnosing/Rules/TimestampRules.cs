using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds producers whose timestamps make retention delete records at once, or never.</summary>
internal static class TimestampRules
{
    private const long HourMs = 3_600_000,
        YearMs = 365 * 24 * HourMs;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from client in evidence.Applications
        from records in client.Misdated
        group (client.Identity, Records: records) by (records.Topic, records.IsAhead) into same
        let last = same.MaxBy(static each => each.Records.LastMs)
        let all = last.Records with
        {
            Records = same.Sum(static each => each.Records.Records),
        }
        let finding = all.IsAhead ? Ahead(evidence, last.Identity, all) : Behind(evidence, last.Identity, all)
        where finding is not null && evidence.PartitionsOf(all.Topic).Any()
        select finding;

    /// <summary>Returns a timestamp in the future as a phrase, with the unit that it may have by mistake.</summary>
    public static string DescribeAhead(long timestamp, long nowMs) =>
        Math.Abs((timestamp / 1000) - nowMs) < YearMs ? $"{timestamp}, which is in microseconds instead of milliseconds"
        : Math.Abs((timestamp / 1_000_000) - nowMs) < YearMs ? $"{timestamp}, which is in nanoseconds instead of milliseconds"
        : $"{timestamp}, {Phrases.Time(timestamp - nowMs)} in the future";

    private static Finding? Behind(Evidence evidence, ClientIdentity client, MisdatedRecords records)
    {
        string topic = records.Topic;
        long ageMs = records.LastMs - records.TimestampMs;
        bool isInSeconds = MisdatedRecords.IsInSeconds(records.TimestampMs, records.LastMs);
        long? keptMs = evidence.RetentionMsOf(topic) is { } ms && ms < ageMs ? ms : null;
        (long deleted, long written) = (
            evidence.PartitionsOf(topic).Sum(static log => log.Start),
            evidence.PartitionsOf(topic).Sum(static log => log.End)
        );
        // Its retention has been raised since, before anything was deleted.
        if (!isInSeconds && keptMs is null && deleted == 0 && evidence.Number(topic, TopicKeys.RetentionMs) is not null)
            return null;
        string effect = keptMs is null
            ? "Retention, searches by time and the lag in seconds go by that."
            : $"Retention takes them for expired ({TopicKeys.RetentionMs}={keptMs}), and "
                + (
                    deleted > 0
                        ? $"{Numbers.Of(deleted)} of the topic's {Numbers.Of(written, "record")} {(deleted == 1 ? "is" : "are")} deleted."
                        : "deletes them at its next check."
                );
        Remedy keep = new("For an import of old records, keep them instead.", Proposals.Alter(topic, TopicKeys.RetentionMs, -1));
        return evidence.SeverityOfLoss(records.LastMs, keptMs is null ? Severity.Warning : Severity.Critical) is { } severity
            ? new Finding(
                RuleNames.TimestampsWrong,
                severity,
                Subject.Topic(topic),
                $"{Opening(evidence, client, records)} {records.TimestampMs}, "
                    + $"{(isInSeconds ? "which is in seconds instead of milliseconds" : $"{Phrases.Time(ageMs)} old")}. {effect}",
                [Correct(topic), .. isInSeconds ? Array.Empty<Remedy>() : [keep]]
            )
            : null;
    }

    private static Finding? Ahead(Evidence evidence, ClientIdentity client, MisdatedRecords records) =>
        evidence.SeverityAt(records.LastMs) is { } severity
            ? new Finding(
                RuleNames.TimestampsWrong,
                records.TimestampMs - records.LastMs > HourMs ? severity : Severity.Notice,
                Subject.Topic(records.Topic),
                $"{Opening(evidence, client, records)} {DescribeAhead(records.TimestampMs, records.LastMs)}. "
                    + "Retention waits for that time, and windows of stream processors close early.",
                [Correct(records.Topic)]
            )
            : null;

    private static string Opening(Evidence evidence, ClientIdentity client, MisdatedRecords records) =>
        $"Topic {records.Topic} has stored {Numbers.Of(records.Records, "record")} with wrong timestamps, last {evidence.Ago(records.LastMs)} "
        + $"of client {Phrases.Client(client)}:";

    private static Remedy Correct(string topic) =>
        new(
            "Correct the timestamps or the clock of that producer. Until then, let brokers set the timestamps of new records.",
            Proposals.Alter(topic, "message.timestamp.type", "LogAppendTime")
        );
}
