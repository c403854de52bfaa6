using System.Globalization;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Usage;

/// <summary>Words the usage of topics, for the command line and the console.</summary>
internal static class UsageText
{
    /// <summary>Returns how much of its total of partitions a policy has used; null if it has no such total.</summary>
    public static string? PartitionsOf(UsageGroup group) =>
        Share(group.Policy?.Partitions, group.Policy?.MaxPartitions, static count => Numbers.Of(count));

    /// <summary>Returns how much of its total of bytes a policy has reserved; null if it has no such total.</summary>
    public static string? BytesOf(UsageGroup group) => Share(group.Policy?.ReservedBytes, group.Policy?.MaxBytes, ByteSize.Text);

    /// <summary>Returns when a topic was last written or read, or since when it is known that it was not.</summary>
    public static string LastUse(UsedTopic topic, long? lastMs, long nowMs) =>
        (lastMs, topic.KnownSinceMs) switch
        {
            ({ } last, { } since) when last >= since => $"{Phrases.Time(nowMs - last)} ago",
            ({ } last, { } since) => $"not since {Date(since)}, seen {Phrases.Time(nowMs - last)} ago",
            (null, { } since) => $"not since {Date(since)}",
            ({ } last, null) => $"{Phrases.Time(nowMs - last)} ago or later",
            _ => "unknown",
        };

    /// <summary>Returns a sentence about the topics that have not been watched for long enough to be called unused; null if there are none.</summary>
    public static string? Undecided(ClusterUsage usage, IEnumerable<UsedTopic> topics, TimeSpan idle)
    {
        UsedTopic[] young =
        [
            .. from topic in topics
            where topic.KnownSinceMs is { } since && since == topic.QuietSinceMs && !usage.IsUnused(topic, idle)
            where !Metadata.TopicNames.IsOfCluster(topic.Name)
            select topic,
        ];
        return young.Length == 0
            ? null
            : $"No use is known of {Numbers.Of(young.Length, "topic")} that the brokers have watched for less than "
                + $"{Phrases.Time((long)idle.TotalMilliseconds)}, at most since {Date(young.Min(static each => each.KnownSinceMs!.Value))}: "
                + $"{Phrases.List(young.Select(static each => each.Name))}.";
    }

    private static string Date(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd HH:mm'Z'", CultureInfo.InvariantCulture);

    private static string? Share(long? used, long? max, Func<long, string> text) =>
        (used, max) switch
        {
            (_, null) => null,
            (null, { } limit) => $"shared: {text(limit)}",
            ({ } known, 0) => $"{text(known)} of {text(0)}",
            ({ } known, { } limit) => $"{text(known)} of {text(limit)} ({Phrases.Percent((double)known / limit)})",
        };
}
