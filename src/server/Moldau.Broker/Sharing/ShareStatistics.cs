using System.Collections.Concurrent;
using Moldau.Broker.Metrics;
using Moldau.Coordinators.Sharing;

namespace Moldau.Broker.Sharing;

/// <summary>Counts what share groups do on this node. Thread-safe.</summary>
/// <remarks>A group gets counts only with a share partition, and <c>group.share.max.share.sessions</c> limits the groups that have one.</remarks>
internal sealed class ShareStatistics(TimeProvider time)
{
    /// <summary>How long the counts of a group outlast its share partitions, so that a scrape each minute gets the final ones.</summary>
    private static readonly TimeSpan Lingering = TimeSpan.FromSeconds(90);

    private readonly long[] acknowledged = new long[(int)AcknowledgeType.Renew + 1];
    private readonly ConcurrentDictionary<string, ShareGroupCounts> groups = new(StringComparer.Ordinal);

    /// <summary>Gets how long the states of share partitions were loaded.</summary>
    public RecentDurations LoadTimes { get; } = new(time);

    /// <summary>Counts records that members have acknowledged.</summary>
    public void Acknowledged(IReadOnlyList<Acknowledgement> acknowledgements)
    {
        foreach (Acknowledgement each in acknowledgements)
        {
            long records = each.Types.Count == 1 ? each.Last - each.First + 1 : 1;
            foreach (AcknowledgeType type in each.Types)
                Interlocked.Add(ref acknowledged[(int)type], records);
        }
    }

    /// <summary>Returns the number of records with an acknowledgement.</summary>
    public long CountOf(AcknowledgeType type) => Interlocked.Read(ref acknowledged[(int)type]);

    /// <summary>Returns the counts of a group, which begin at 0.</summary>
    public ShareGroupCounts Of(string groupId)
    {
        ShareGroupCounts counts = groups.GetOrAdd(groupId, _ => new ShareGroupCounts { UsedAt = time.GetTimestamp() });
        counts.UsedAt = time.GetTimestamp();
        return counts;
    }

    /// <summary>Returns the counts that are reported: of the groups that are served, and the final ones of others unless they are 0.</summary>
    /// <param name="served">The groups that have a share partition here.</param>
    public IEnumerable<KeyValuePair<string, ShareGroupCounts>> Report(IReadOnlySet<string> served) =>
        groups.Where(group => served.Contains(group.Key) || !group.Value.IsZero);

    /// <summary>Removes the counts of groups that have left this node.</summary>
    /// <param name="served">The groups that have a share partition here.</param>
    public void Sweep(IReadOnlySet<string> served)
    {
        foreach (string groupId in served)
            Of(groupId);
        foreach (KeyValuePair<string, ShareGroupCounts> group in groups)
        {
            if (time.GetElapsedTime(group.Value.UsedAt) > Lingering)
                groups.TryRemove(group);
        }
    }
}

/// <summary>Counts the records that a share group has given up on this node. Thread-safe.</summary>
internal sealed class ShareGroupCounts
{
    private readonly long[] lost = new long[Enum.GetValues<ShareLossCause>().Length];
    private DeadLetterCounts? deadLetters;

    /// <summary>Gets or sets the timestamp at which the group was last seen.</summary>
    public long UsedAt { get; set; }

    /// <summary>Gets the counts of the dead letter topic; null before the first write to it.</summary>
    public DeadLetterCounts? DeadLetters => deadLetters;

    /// <summary>Gets whether nothing was counted.</summary>
    public bool IsZero => deadLetters is null && !lost.AsSpan().ContainsAnyExcept(0);

    /// <summary>Returns the counts of the dead letter topic for a write.</summary>
    public DeadLetterCounts CountDeadLetters() => LazyInitializer.EnsureInitialized(ref deadLetters, static () => new DeadLetterCounts());

    public long LostTo(ShareLossCause cause) => Interlocked.Read(ref lost[(int)cause]);

    public void Add(in ShareLoss loss) => Interlocked.Add(ref lost[(int)loss.Cause], loss.Records);
}

/// <summary>Counts what was sent to the dead letter topic of a group. Thread-safe.</summary>
internal sealed class DeadLetterCounts
{
    private long records,
        requests,
        failures;

    /// <summary>Gets the number of records that were written.</summary>
    public long Records => Interlocked.Read(ref records);

    /// <summary>Gets the number of attempts to write.</summary>
    public long Requests => Interlocked.Read(ref requests);

    /// <summary>Gets the number of attempts that have failed.</summary>
    public long Failures => Interlocked.Read(ref failures);

    public void Requested() => Interlocked.Increment(ref requests);

    public void Written(int count) => Interlocked.Add(ref records, count);

    public void Failed() => Interlocked.Increment(ref failures);
}
