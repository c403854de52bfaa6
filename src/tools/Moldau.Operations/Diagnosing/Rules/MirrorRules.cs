using Moldau.Client.Admin;
using Moldau.Mirroring;
using Moldau.Operations.Alerts;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Mirrors;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds mirrors that have stopped, fail or fall behind, and sources that are written to after the end of their mirror.</summary>
internal static class MirrorRules
{
    private const double RetentionShare = 0.75;

    public static IEnumerable<Finding> Apply(Evidence evidence) => evidence.Mirrors is { } mirrors ? Of(evidence, mirrors) : [];

    private static IEnumerable<Finding> Of(Evidence evidence, WatchedMirrors mirrors) =>
        mirrors
            .All.SelectMany(mirror =>
                MirrorFacts.IsLost(mirror)
                    ? [Lost(mirror)]
                    : (Finding?[])
                        [
                            OfStops(mirror),
                            OfProgress(evidence, mirror) ?? OfPoint(evidence, mirror),
                            OfSchemas(mirror),
                            OfLateWrites(mirror),
                        ]
            )
            .OfType<Finding>();

    private static Finding Lost(MirrorStatus mirror) =>
        Found(
            mirror,
            RuleNames.MirrorLost,
            Severity.Critical,
            $"has lost its definition in {ServiceTopics.Mirrors}, and does not copy {MirrorFacts.Size([.. MirrorFacts.Copies(mirror)])}.",
            new Remedy("To copy them again, delete the topics and the mirror, and create it again.", Status(mirror)),
            new Remedy("Or make them writable as they are.", ShellCommand.Of("mirror failover", mirror.Definition.Name))
        );

    private static Finding? OfStops(MirrorStatus mirror) =>
        MirrorFacts.Stops(mirror.Topics).ToArray() is [_, ..] stops
            ? Found(
                mirror,
                RuleNames.MirrorStopped,
                Severity.Critical,
                $"has stopped {FirstOf(stops)}.",
                new Remedy("Look at what it costs to continue, and consent to that.", MirrorFacts.Continuing(mirror))
            )
            : null;

    private static Finding? OfProgress(Evidence evidence, MirrorStatus mirror)
    {
        TopicStatus[] copies = [.. MirrorFacts.Copies(mirror).Where(static each => each.State != TopicState.Stopped)];
        var lag = MirrorLag.Of(copies);
        // A partition has a problem for a moment whenever a leader changes, on either side.
        string[] failures =
        [
            .. MirrorFacts.Failures(
                mirror with
                {
                    Topics = [.. mirror.Topics.Where(each => !(MirrorLag.Of([each]).Seconds < evidence.Options.Behind.TotalSeconds))],
                    NotCopied = [.. mirror.NotCopied.Where(static each => each.Kind != CopiedKind.Schema)],
                }
            ),
        ];
        TopicStatus[] threatened = Array.FindAll(copies, static each =>
            MirrorLag.Of([each]).Seconds * 1000 > each.SourceKeepsMs * RetentionShare
        );
        if (failures.Length == 0 && threatened.Length == 0 && !SharedAlerts.MirrorBehind.IsRaisedBy(lag.Seconds ?? 0))
            return null;
        (string rule, string text, Remedy remedy) =
            failures.Length > 0
                ? (
                    RuleNames.MirrorFailing,
                    $"fails: {FirstOf(failures)}.",
                    new Remedy("Remove the cause; the mirror keeps trying. If the source is gone for good, fail over.", Status(mirror))
                )
            : mirror.IsPaused
                ? (
                    RuleNames.MirrorPaused,
                    $"is paused, and has not been complete for {Numbers.Duration((long?)lag.Seconds)}.",
                    new Remedy("Resume it.", ShellCommand.Of("mirror resume", mirror.Definition.Name))
                )
            : (RuleNames.MirrorBehind, $"is behind by {lag}.", Faster(mirror));
        return threatened.Length == 0
            ? Found(mirror, rule, Severity.Warning, text, remedy)
            : Found(
                mirror,
                rule,
                Severity.Critical,
                $"{text} The source may soon delete records or tombstones of {Phrases.List(threatened.Select(static each => each.Name))} "
                    + $"that are not copied: it keeps them for {Phrases.Time(threatened.Min(static each => each.SourceKeepsMs!.Value))}.",
                remedy,
                new Remedy("At the source, raise retention.ms, or delete.retention.ms of a compacted topic, until the copy is complete.")
            );
    }

    // The records can be up to date while an open transaction or a stopped partition keeps all offsets from following. A mirror
    // that has no point although its first copy is finished has no offsets at all, so that is reported sooner.
    private static Finding? OfPoint(Evidence evidence, MirrorStatus mirror) =>
        mirror.Point is { Holds: [var first, ..], WaitMs: { } ageMs } point
        && (
            SharedAlerts.MirrorOffsetsBehind.IsRaisedBy(ageMs / 1000.0)
            || (
                point.At is null
                && ageMs >= evidence.Options.Behind.TotalMilliseconds
                && !mirror.Topics.SelectMany(static each => each.Partitions).Any(static each => each.IsFirstCopy)
            )
        )
            ? Found(
                mirror,
                RuleNames.MirrorBehind,
                Severity.Warning,
                $"has not copied committed offsets {(point.At is null ? "yet" : $"for {Numbers.Duration(ageMs / 1000)}")}, because of {FirstOf([.. PointFacts.Holds(point)])}.",
                new Remedy("Remove the cause; abort a hanging transaction at the source.", Status(mirror)),
                new Remedy("Or let the offsets follow without that partition.", PointFacts.Excluding(mirror.Definition, first))
            )
            : null;

    private static Remedy Faster(MirrorStatus mirror) =>
        mirror.Definition.BytesPerSecond is { } limit
            ? new Remedy(
                $"If the lag does not fall, raise its throttle of {ByteSize.Text(limit)}/s.",
                ShellCommand.Of("mirror alter", mirror.Definition.Name).With("--throttle", "unlimited")
            )
            : new Remedy(
                "A new mirror needs time for the old records. If the lag does not fall, check the link and the source's quotas.",
                Status(mirror)
            );

    private static Finding? OfSchemas(MirrorStatus mirror) =>
        MirrorFacts.LeftOut(mirror.NotCopied.Where(static each => each is { Kind: CopiedKind.Schema, IsProblem: true })).ToArray()
            is [_, ..] left
            ? Found(
                mirror,
                RuleNames.MirrorSchemas,
                Severity.Warning,
                $"cannot copy the {FirstOf(left)}. Consumers may misread its records.",
                new Remedy("Remove the conflict in this cluster's registry, or leave the subject out with --subjects.", Status(mirror))
            )
            : null;

    private static Finding? OfLateWrites(MirrorStatus mirror) =>
        MirrorFacts.LateWrites(mirror).ToArray() is [_, ..] late
            ? Found(
                mirror,
                RuleNames.MirrorLateWrites,
                Severity.Warning,
                $"has ended for {FirstOf(late)}.",
                new Remedy(
                    "Stop the producers at the source, and send those records again here. This shows where the copies end.",
                    Status(mirror).With("--partitions")
                ),
                new Remedy(
                    "Then delete the mirror, once all its topics are writable.",
                    ShellCommand.Of("mirror delete", mirror.Definition.Name)
                )
            )
        : MirrorFacts.Unwatched(mirror) is { } reason && MirrorFacts.IsPromoted(mirror)
            ? Found(
                mirror,
                RuleNames.MirrorLateWrites,
                Severity.Warning,
                $"has ended, and {reason.TrimEnd('.')}.",
                new Remedy("If the source is gone for good, delete the mirror.", ShellCommand.Of("mirror delete", mirror.Definition.Name))
            )
        : null;

    private static string FirstOf(string[] clauses) =>
        clauses[0].TrimEnd('.') + (clauses.Length > 1 ? $"; and {Numbers.Of(clauses.Length - 1)} more" : "");

    private static ShellCommand Status(MirrorStatus mirror) => ShellCommand.Of("mirror status", mirror.Definition.Name);

    private static Finding Found(MirrorStatus mirror, string rule, Severity severity, string text, params Remedy[] remedies) =>
        new(rule, severity, Subject.Mirror(mirror.Definition.Name), $"Mirror {mirror.Definition.Name} {text}", remedies);
}
