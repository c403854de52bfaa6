using System.Text.Json;
using Moldau.Declarative.Kinds;
using Moldau.Mirroring;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Mirrors;

/// <summary>Represents a partition of a mirror with its name.</summary>
internal readonly record struct MirroredPartition(TopicStatus Topic, PartitionStatus Status)
{
    /// <summary>Gets the topic and the number.</summary>
    public TopicPartition Id => new(Topic.Name, Status.Partition);

    /// <summary>Returns the partitions of some topics.</summary>
    public static IEnumerable<MirroredPartition> Of(IEnumerable<TopicStatus> topics) =>
        topics.SelectMany(static topic => topic.Partitions.Select(each => new MirroredPartition(topic, each)));
}

/// <summary>Represents the lag of some partitions.</summary>
/// <param name="Records">The sum of the known lags, in offsets; null if none is known.</param>
/// <param name="Seconds">The longest time since a partition was complete; null if none has begun.</param>
/// <param name="Unknown">The number of partitions whose lag is not known.</param>
internal readonly record struct MirrorLag(long? Records, double? Seconds, int Unknown)
{
    /// <summary>Returns the lag of the partitions of some topics.</summary>
    public static MirrorLag Of(IEnumerable<TopicStatus> topics)
    {
        PartitionStatus[] all = [.. topics.SelectMany(static each => each.Partitions)];
        int unknown = all.Count(static each => each.LagRecords is null);
        return new MirrorLag(
            unknown == all.Length ? null : all.Sum(static each => each.LagRecords),
            all.Max(static each => each.LagMs) / 1000.0,
            unknown
        );
    }

    /// <inheritdoc/>
    public override string ToString() =>
        Records is not { } records
            ? "not known"
            : $"{Numbers.Of(records, "record")}, {(Seconds < 10 ? $"{Phrases.Rate(Seconds.Value)} s" : Numbers.Duration((long?)Seconds))}"
                + (Unknown > 0 ? $"; not known for {Numbers.Of(Unknown, "partition")}" : "");
}

/// <summary>Describes a mirror for people, in the same words on the command line, in the doctor and in the console.</summary>
internal static class MirrorFacts
{
    /// <summary>Stands for the topic of the source's registry where its address is expected.</summary>
    public const string SchemaTopic = Client.Admin.ServiceTopics.Schemas;

    /// <summary>Returns a state or a kind as commands spell it: <c>failed-over</c>.</summary>
    public static string Word<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    /// <summary>Returns the state of a whole mirror.</summary>
    public static string StateOf(MirrorStatus mirror) =>
        Has(mirror, TopicState.Stopped) ? "stopped"
        : Has(mirror, TopicState.Ending) ? "ending"
        : IsLost(mirror) ? "lost"
        : mirror.IsEnded ? (IsPromoted(mirror) ? "promoted" : "failed-over")
        : mirror.IsPaused ? "paused"
        : Failures(mirror).Any() ? "failing"
        : "copying";

    /// <summary>Returns whether read-only topics have outlived the definition of their mirror.</summary>
    public static bool IsLost(MirrorStatus mirror) => mirror.Definition.From.Length == 0 && Copies(mirror).Any();

    /// <summary>Returns whether a mirror has ended without a failover.</summary>
    public static bool IsPromoted(MirrorStatus mirror) => mirror.IsEnded && !Has(mirror, TopicState.FailedOver);

    /// <summary>Returns the topics that are still read-only.</summary>
    public static IEnumerable<TopicStatus> Copies(MirrorStatus mirror) => mirror.Topics.Where(static each => each.EndedAt is null);

    /// <summary>Returns the command that continues the stopped partitions of a mirror.</summary>
    public static ShellCommand Continuing(MirrorStatus mirror) => ShellCommand.Of("mirror continue", mirror.Definition.Name);

    /// <summary>Returns what a definition says.</summary>
    public static IEnumerable<(string Title, string Text)> Of(MirrorDefinition definition)
    {
        yield return ("Patterns", string.Join(", ", definition.Topics));
        if (definition.Since is { } since)
            yield return ("Since", Time(since));
        if (definition.Configs.Count > 0)
            yield return ("Own configs", string.Join(", ", definition.Configs.Select(static each => $"{each.Key}={each.Value}").Order()));
        string?[] following =
        [
            "topic configs",
            definition.FollowsTrims() ? "trims" : null,
            definition.Groups.Count > 0 ? $"committed offsets ({string.Join(", ", definition.Groups)})" : null,
            definition.Acls ? "ACLs" : null,
            definition.Schemas is { } schemas ? $"schemas ({string.Join(", ", schemas.Subjects)} from {schemas.Url ?? SchemaTopic})" : null,
        ];
        yield return ("Follows", string.Join(", ", following.OfType<string>()));
        if (definition.BytesPerSecond is { } limit)
            yield return ("Throttle", $"{ByteSize.Text(limit)}/s");
        if (definition.ReplicationFactor is { } replicas)
            yield return ("Replicas", Numbers.Of(replicas));
        foreach ((string Title, string Text) fact in PointFacts.Exclusions(definition.ExcludedFromPoint))
            yield return fact;
    }

    /// <summary>Returns the source, the state and the definition of a mirror.</summary>
    public static IEnumerable<(string Title, string Text)> Of(MirrorStatus mirror)
    {
        yield return ("Source", $"{mirror.Definition.From} (cluster {mirror.SourceClusterId})");
        yield return ("Owner", mirror.Owner);
        foreach ((string Title, string Text) fact in Of(mirror.Definition))
            yield return fact;
        yield return ("State", StateOf(mirror));
        string hidden = mirror.HiddenTopics > 0 ? $", and {Numbers.Of(mirror.HiddenTopics)} that you may not describe" : "";
        yield return ("Topics", $"{Size(mirror.Topics)}{hidden}");
        if (Copies(mirror).Any())
            yield return ("Lag", $"{MirrorLag.Of(Copies(mirror))}");
        else if (Has(mirror, TopicState.FailedOver))
            yield return ("Last known lag", $"{MirrorLag.Of(mirror.Topics)}");
        foreach ((string Title, string Text) fact in PointFacts.Of(IsPromoted(mirror) ? null : mirror.Point))
            yield return fact;
        foreach ((string Title, string Text) fact in Of(mirror.Followers))
            yield return fact;
    }

    /// <summary>Returns when offsets, ACLs and schemas were last copied.</summary>
    public static IEnumerable<(string Title, string Text)> Of(IEnumerable<FollowerStatus> followers) =>
        followers.Select(static each =>
            (
                each.Kind == CopiedKind.Acl ? "ACLs" : $"{each.Kind}s",
                each.At is { } at ? $"{Numbers.Of(each.Count)}, copied as of {Time(at)}" : "not copied since this coordinator has begun"
            )
        );

    /// <summary>Returns all that needs the operator's attention. Partitions with the same reason share a line.</summary>
    public static List<(string Title, string Text)> Problems(MirrorStatus mirror) =>
        [
            .. Stops(mirror.Topics).Select(static each => ("Stopped", each)),
            .. Failures(mirror).Select(static each => ("Problem", each)),
            .. LateWrites(mirror).Select(static each => ("Late writes", each)),
            .. IsPromoted(mirror) ? NotWatched(mirror) : [],
        ];

    /// <summary>Returns why partitions wait for consent.</summary>
    public static IEnumerable<string> Stops(IEnumerable<TopicStatus> topics) =>
        ByReason(MirroredPartition.Of(topics.Where(static each => each.State == TopicState.Stopped)), static each => each.Stop?.Reason);

    /// <summary>Returns what the mirror tries again and again. After its end, a source that is gone is no failure.</summary>
    public static IEnumerable<string> Failures(MirrorStatus mirror) =>
        [
            .. mirror.Problem is { } problem && (!mirror.IsEnded || IsLost(mirror)) ? [problem] : Array.Empty<string>(),
            .. Failures(mirror.Topics),
            .. from each in mirror.Followers
            where each.Problem is not null && mirror is { IsEnded: false, IsPaused: false }
            select $"{Word(each.Kind)}s: {each.Problem}",
            .. LeftOut(mirror.NotCopied.Where(each => IsOpen(mirror, each))),
        ];

    /// <summary>Returns why partitions are not copied at the moment.</summary>
    public static IEnumerable<string> Failures(IEnumerable<TopicStatus> topics) =>
        ByReason(MirroredPartition.Of(topics.Where(static each => each.State != TopicState.Paused)), static each =>
            each.Stop is null ? each.Problem : null
        );

    /// <summary>Returns the topics of which the source has more than was copied before their end.</summary>
    public static IEnumerable<string> LateWrites(MirrorStatus mirror) =>
        from topic in mirror.Topics
        let late = topic.Partitions.Sum(static each => each.LateRecords)
        where late > 0
        select $"{topic.Name}: the source has {Numbers.Of(late, "further record")}, which this cluster lacks";

    /// <summary>Returns why a mirror that has ended cannot see late writes; null if it can. A failover expects that.</summary>
    public static string? Unwatched(MirrorStatus mirror) =>
        mirror is { IsEnded: true, Problem: { } problem } && !IsLost(mirror)
            ? $"late writes to the source cannot be seen: {problem}"
            : null;

    /// <summary>Returns what a mirror lacks by design, or with the operator's consent.</summary>
    public static IEnumerable<(string Title, string Text)> Omissions(MirrorStatus mirror) =>
        [
            .. Losses(mirror.Topics),
            .. IsPromoted(mirror) ? [] : NotWatched(mirror),
            .. LeftOut(mirror.NotCopied.Where(each => !IsOpen(mirror, each))).Select(static each => ("Not copied", each)),
        ];

    /// <summary>Returns what the copies lack, with the operator's consent.</summary>
    public static IEnumerable<(string Title, string Text)> Losses(IEnumerable<TopicStatus> topics)
    {
        foreach (MirroredPartition each in MirroredPartition.Of(topics))
        {
            foreach (LostRange gap in each.Status.Gaps)
                yield return ("Gap", $"{each.Id}: the source had deleted the offsets {gap.From} to {gap.To - 1}");
            foreach (OpenTransaction abort in each.Status.Aborts)
                yield return ("Aborted", Of(each.Id, abort));
            if (each.Status.UnconfirmedTo > 0)
                yield return ("Unconfirmed", $"{each.Id} below offset {each.Status.UnconfirmedTo}: the source may have had other records");
            if (each.Status.MayHaveDeletedKeys)
                yield return ("Kept copy", $"{each.Id} may have keys that the source has deleted");
            if (each.Status.LacksOlderKeys)
                yield return (
                    "Partial copy",
                    $"{each.Id} is compacted, and because of --since lacks the keys last written before offset {each.Status.Start}"
                );
            if (each.Status.MissingSchemaIds is [_, ..] ids)
                yield return (
                    "Missing schemas",
                    $"{each.Id} has records with the schema ids {string.Join(", ", ids)}, which could not be copied before them"
                );
        }

        foreach (TopicStatus topic in topics)
        {
            if (topic.Partitions.Where(static each => each is { LacksOlderRecords: true, LacksOlderKeys: false }).ToArray() is [_, ..] late)
                yield return (
                    "Partial copy",
                    $"{topic.Name} lacks the records from before --since: "
                        + Phrases.List(late.Select(static each => $"partition {each.Partition} begins at offset {each.Start}"))
                );
        }
    }

    /// <summary>Returns what is not copied. Things of a kind with the same reason share a line.</summary>
    public static IEnumerable<string> LeftOut(IEnumerable<NotCopied> entries) =>
        from each in entries
        group each.Name by (each.Kind, each.Reason) into same
        select $"{(same.Key.Kind == CopiedKind.Config ? "config of" : Word(same.Key.Kind))} {Phrases.List(same)}: {same.Key.Reason}";

    /// <summary>Returns a preview, unless the caller lacks an ACL that it would need as the owner.</summary>
    /// <exception cref="MirrorException">It lacks one.</exception>
    public static MirrorPreview Permitted(MirrorPreview preview) =>
        LeftOut(preview.NotCopied.Where(static each => each.IsDenied)).FirstOrDefault() is { } denied
            ? throw new MirrorException(ErrorCode.TopicAuthorizationFailed, $"you would own the mirror, and it could not copy the {denied}")
            : preview;

    /// <summary>Returns what a change of a definition may delete.</summary>
    /// <remarks>Without an override a topic has the value of the source, which is not known here.</remarks>
    public static IEnumerable<string> RisksOf(MirrorDefinition before, MirrorDefinition after) =>
        before
            .Configs.Keys.Union(after.Configs.Keys)
            .Where(key => before.Configs.GetValueOrDefault(key) != after.Configs.GetValueOrDefault(key))
            .Select(key => RetentionRisks.Of(key, before.Configs.GetValueOrDefault(key), after.Configs.GetValueOrDefault(key)))
            .Append(
                after.FollowsTrims() && !before.FollowsTrims() ? "following trims deletes the records that the source has deleted" : null
            )
            .OfType<string>();

    /// <summary>Returns a transaction of the source.</summary>
    public static string Of(TopicPartition partition, OpenTransaction open) =>
        $"{partition}: the transaction of producer {open.ProducerId} (epoch {open.ProducerEpoch}) from offset {open.FirstOffset}";

    /// <summary>Returns <c>2 topics with 12 partitions</c>.</summary>
    public static string Size(IReadOnlyCollection<TopicStatus> topics) =>
        $"{Numbers.Of(topics.Count, "topic")} with {Numbers.Of(topics.Sum(static each => each.Partitions.Count), "partition")}";

    /// <summary>Returns topics in the order of their need for attention: stopped ones, then by their lag in records.</summary>
    public static IEnumerable<TopicStatus> Ranked(IEnumerable<TopicStatus> topics) =>
        topics
            .OrderByDescending(static each => each.State == TopicState.Stopped)
            .ThenByDescending(static each => MirrorLag.Of([each]).Records ?? long.MaxValue);

    private static (string, string)[] NotWatched(MirrorStatus mirror) => Unwatched(mirror) is { } reason ? [("Not watched", reason)] : [];

    // After the end only topics are looked at again, so a remedy for anything else would not be noticed.
    private static bool IsOpen(MirrorStatus mirror, NotCopied entry) =>
        entry.IsProblem && (!mirror.IsEnded || entry.Kind == CopiedKind.Topic);

    private static bool Has(MirrorStatus mirror, TopicState state) => mirror.Topics.Any(each => each.State == state);

    private static IEnumerable<string> ByReason(IEnumerable<MirroredPartition> partitions, Func<PartitionStatus, string?> reasonOf) =>
        from each in partitions
        let reason = reasonOf(each.Status)
        where reason is not null
        group each.Id by reason into same
        select $"{Phrases.Topics(same)}: {same.Key}";

    /// <summary>Returns a time as all facts show it.</summary>
    public static string Time(DateTimeOffset time) => $"{Numbers.Time(time.ToUnixTimeMilliseconds())} UTC";
}
