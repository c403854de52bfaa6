using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>
/// Knows how many partitions each topic had when the group began to read it. <see cref="OffsetReset.Latest"/> and
/// <see cref="OffsetReset.ByDuration"/> apply to those only: all records of a later partition were written after the group's start. Members
/// pass the number on in the metadata of their commits. Thread-safe.
/// </summary>
internal sealed class GroupStart(Cluster cluster, ConsumerOptions options)
{
    /// <summary>Only digits may follow, because released members parse the rest as a number. An inbox uses leading zeros as its marker.</summary>
    public const string Prefix = "moldau.partitions=";

    private readonly Dictionary<string, int> counts = new(StringComparer.Ordinal);
    private readonly Lock gate = new();
    private volatile bool isActive,
        isUndecided,
        hasCommitted;
    private bool hasWarned;

    // Lists the topics that exist when the consumer subscribes to a regular expression, and returns whether it could.
    private Task<bool>? listing;

    /// <summary>Gets whether the consumer is a member that records a start which depends on the time.</summary>
    public bool IsActive => isActive;

    /// <summary>Notes whether the consumer is subscribed.</summary>
    public void Subscribe(bool isSubscribed)
    {
        bool dependsOnTime = isSubscribed && options.OffsetReset is OffsetReset.Latest or OffsetReset.ByDuration;
        isActive = dependsOnTime && options.CommitStart;
        // Such a consumer commits by itself or never. Only a commit tells which, and nothing is written for it.
        isUndecided = dependsOnTime && options is { StatedCommitStart: null, AutoCommit: false };
    }

    /// <summary>Notes that the group has a committed offset.</summary>
    public void NoteCommit() => hasCommitted = true;

    /// <summary>Warns once of a start that a restart would move, unless the application has chosen that. Called by the consumer's caller.</summary>
    public void WarnOfUncommitted(TopicPartition partition, long offset)
    {
        if (isUndecided && !hasWarned)
            cluster.Logger.StartNotCommitted(options.GroupId!, partition, offset);
        hasWarned = true;
    }

    /// <summary>Notes that the consumer subscribes to a regular expression, and so to topics that do not exist yet.</summary>
    public void SubscribePattern()
    {
        Subscribe(isSubscribed: true);
        if (isActive)
            listing ??= cluster.Scheduler.StartShared("topics at the start", TryListAsync);
    }

    /// <summary>Notes the partitions of the topics that the consumer sees for the first time. A missing topic has none.</summary>
    public void Observe(Subscription subscription)
    {
        if (!(isActive || isUndecided) || listing is not null)
            return;
        foreach (string name in subscription.Topics)
        {
            if (cluster.Snapshot.Topic(name) is { Error: ErrorCode.None or ErrorCode.UnknownTopicOrPartition } topic)
                Note(name, topic.Partitions.Count);
        }
    }

    /// <summary>Reads the numbers in committed offsets. For a partition without an offset, reads those of its whole topic.</summary>
    /// <exception cref="KafkaException">The offsets cannot be read.</exception>
    public async Task LearnAsync(IReadOnlyList<CommittedOffset> committed, GroupOffsets offsets)
    {
        if (committed.Any(static each => each.Offset >= 0))
            NoteCommit();
        if (!isActive)
            return;
        if (listing is not null && await listing)
        {
            lock (gate)
            {
                foreach (CommittedOffset each in committed)
                    counts.TryAdd(each.Partition.Topic, 0);
            }
        }

        TopicPartition[] others =
        [
            .. committed
                .Where(static each => each is { Offset: < 0, Error: ErrorCode.None })
                .Select(static each => each.Partition.Topic)
                .Distinct()
                .SelectMany(
                    topic => cluster.Snapshot.Topic(topic)?.Partitions ?? [],
                    static (topic, partition) => new TopicPartition(topic, partition.Number)
                )
                .Union(committed.Where(static each => each.Offset < 0).Select(static each => each.Partition with { Partition = 0 }))
                .Except(committed.Select(static each => each.Partition)),
        ];
        IReadOnlyList<CommittedOffset> more = others.Length == 0 ? [] : await offsets.FetchAsync(options.GroupId!, others, default);
        foreach (CommittedOffset each in committed.Concat(more))
        {
            if (
                each.Metadata?.StartsWith(Prefix, StringComparison.Ordinal) == true
                && int.TryParse(each.Metadata.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            )
                Note(each.Partition.Topic, count);
        }
    }

    /// <summary>Returns whether a partition was created after the group had begun.</summary>
    public bool IsAdded(TopicPartition partition) =>
        (isActive || (isUndecided && hasCommitted)) && partition.Partition >= CountOf(partition.Topic);

    /// <summary>Returns the metadata for the committed offsets of a topic; null for none.</summary>
    public string? MetadataOf(string topic) =>
        isActive && CountOf(topic) is { } count ? string.Create(CultureInfo.InvariantCulture, $"{Prefix}{count}") : null;

    private int? CountOf(string topic)
    {
        lock (gate)
            return counts.TryGetValue(topic, out int count) ? count : null;
    }

    // Topics only grow, so that the smallest number is the earliest.
    private void Note(string topic, int count)
    {
        lock (gate)
            counts[topic] = Math.Min(count, counts.GetValueOrDefault(topic, count));
    }

    private async Task<bool> TryListAsync()
    {
        try
        {
            foreach (TopicMetadata topic in await new TopicAdmin(new AdminRequests(cluster)).ListAsync())
                Note(topic.Name, topic.Error == ErrorCode.None ? topic.Partitions.Count : int.MaxValue);
            return true;
        }
        catch (KafkaException e)
        {
            cluster.Logger.TopicsNotListed(options.GroupId!, e.Message);
            return false;
        }
    }
}
