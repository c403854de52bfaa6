using System.Collections.Concurrent;
using Moldau.Broker.Metrics;
using Moldau.Coordinators.Sharing;

namespace Moldau.Broker.Sharing;

/// <summary>Counts what share groups do on this node. Thread-safe.</summary>
internal sealed class ShareStatistics(TimeProvider time)
{
    /// <summary>Maximum number of groups whose dead letters are counted. Clients choose the names.</summary>
    private const int GroupsMax = 1000;

    private readonly long[] acknowledged = new long[(int)AcknowledgeType.Renew + 1];
    private readonly ConcurrentDictionary<string, DeadLetterCounts> deadLetters = new(StringComparer.Ordinal);

    /// <summary>Gets how long the states of share partitions were loaded.</summary>
    public RecentDurations LoadTimes { get; } = new(time);

    /// <summary>Gets the dead letters by group.</summary>
    public IEnumerable<KeyValuePair<string, DeadLetterCounts>> DeadLetters => deadLetters;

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

    /// <summary>Returns the counts of a group; null if there are too many groups.</summary>
    public DeadLetterCounts? DeadLettersOf(string groupId) =>
        deadLetters.TryGetValue(groupId, out DeadLetterCounts? known) ? known
        : deadLetters.Count < GroupsMax ? deadLetters.GetOrAdd(groupId, static _ => new DeadLetterCounts())
        : null;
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
