using Moldau.Mirroring;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Mirrors;

/// <summary>Describes the point up to which a mirror is complete, in the same words in the status, in plans and in comparisons.</summary>
internal static class PointFacts
{
    /// <summary>Returns the point, and what holds it back.</summary>
    public static IEnumerable<(string Title, string Text)> Of(MirrorPoint? point) =>
        point is null
            ? []
            :
            [
                (
                    "Complete up to",
                    point.At is { } at
                        ? $"{MirrorFacts.Time(at)}, {Numbers.Duration(Math.Max(0, point.AgeMs ?? 0) / 1000)} ago"
                        : "no point yet: records and committed offsets may be missing"
                ),
                .. Holds(point).Select(static each => ("Held back by", each)),
            ];

    /// <summary>Returns what holds a point back. Partitions with the same reason share a line.</summary>
    public static IEnumerable<string> Holds(MirrorPoint point) =>
        from each in point.Holds
        group new TopicPartition(each.Topic, each.Partition) by each.Reason into same
        select $"{Phrases.Topics(same)}: {same.Key}";

    /// <summary>Returns what the point does not wait for.</summary>
    public static IEnumerable<(string Title, string Text)> Exclusions(IReadOnlyList<string> entries) =>
        entries.Count == 0
            ? []
            :
            [
                (
                    "Excluded",
                    $"{string.Join(", ", entries)}: committed offsets do not wait for these, so a job's output may be missing there"
                ),
            ];

    /// <summary>Returns the command that lets the point advance without the first partition that holds it back.</summary>
    public static ShellCommand Excluding(MirrorDefinition mirror, PointHold hold) =>
        ShellCommand
            .Of("mirror alter", mirror.Name)
            .With("--exclude-from-point", string.Join(',', [.. mirror.ExcludedFromPoint, $"{hold.Topic}:{hold.Partition}"]));

    /// <summary>Returns why partitions cannot count as verified, however equal their copied records are.</summary>
    public static IEnumerable<string> Unverifiable(IEnumerable<TopicStatus> topics) =>
        from each in MirroredPartition.Of(topics)
        let reason = each.Status switch
        {
            { Stop: { } stop } => $"the copy has stopped: {stop.Reason}",
            { LagRecords: not 0 } copy when copy.CopiedEnd <= Math.Max(0, copy.Start) => "nothing is copied",
            { LagRecords: not 0, IsFirstCopy: true } => "the first copy is not finished",
            { LagRecords: not 0, Problem: { } problem } => $"the copy is failing: {problem}",
            _ => null,
        }
        where reason is not null && each.Topic.State != TopicState.Promoted
        group each.Id by reason into same
        select $"{Phrases.Topics(same)}: {same.Key}";
}
