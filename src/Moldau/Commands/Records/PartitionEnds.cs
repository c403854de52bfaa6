using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Records;

/// <summary>
/// Represents the ends of partitions at which a command stops reading. A partition without a leader has none, and cannot be read: it is
/// left out and reported, as is one whose next records are in an object store that does not answer.
/// </summary>
internal sealed class PartitionEnds
{
    private const string StoreIsSilent = "the object store does not answer";

    private readonly Session session;
    private readonly IsolationLevel isolation;
    private readonly Dictionary<TopicPartition, long> ends = [];
    private readonly Dictionary<TopicPartition, string> unreadable = [];
    private long progressAt;

    private PartitionEnds(Session session, IsolationLevel isolation)
    {
        this.session = session;
        this.isolation = isolation;
        progressAt = session.Time.GetTimestamp();
    }

    /// <summary>Gets the partitions that can be read.</summary>
    public IReadOnlyCollection<TopicPartition> Readable => ends.Keys;

    /// <summary>Gets whether all partitions could be read.</summary>
    public bool IsComplete => unreadable.Count == 0;

    /// <summary>Looks up the present ends of partitions.</summary>
    /// <param name="session">The command's session.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="isolation">Whether open transactions end a partition.</param>
    /// <param name="to">The position to use instead where it is before the end; null for the end.</param>
    public static async Task<PartitionEnds> ReadAsync(
        Session session,
        IReadOnlyCollection<TopicPartition> partitions,
        IsolationLevel isolation,
        OffsetArgument? to = null
    )
    {
        var ends = new PartitionEnds(session, isolation);
        foreach (ListedOffset end in await ends.LookUpAsync(partitions))
        {
            if (end.Error == ErrorCode.None)
                ends.ends[end.Partition] = end.Offset;
            else
                ends.LeaveOut(end.Partition, end.Error.KafkaName());
        }

        if (to?.Offset is { } offset)
            ends.Lower(ends.ends.Keys.Select(partition => (partition, offset)));
        else if (to?.Spec is { } spec && spec != OffsetSpec.Latest)
            ends.Lower(await session.Admin.Partitions.ListOffsetsAsync(ends.ends.Keys, spec, isolation, session.Cancellation));
        return ends;
    }

    /// <summary>Returns the end of a partition; 0 if it cannot be read.</summary>
    public long Of(TopicPartition partition) => ends.GetValueOrDefault(partition);

    /// <summary>
    /// Returns whether a consumer has read everything. Without progress for the time of <c>--timeout</c>, partitions that have lost their
    /// leader or their store meanwhile are left out: the consumer would wait for them for ever.
    /// </summary>
    /// <param name="consumer">The consumer.</param>
    /// <param name="hasProgressed">Whether it has received records since the last call.</param>
    public async Task<bool> AreReachedAsync(Consumer consumer, bool hasProgressed)
    {
        TopicPartition[] left = [.. consumer.Assignment.Where(partition => (consumer.Position(partition) ?? 0) < Of(partition))];
        if (left.Length == 0)
            return consumer.Assignment.Count > 0;
        if (hasProgressed)
            progressAt = session.Time.GetTimestamp();
        if (session.Time.GetElapsedTime(progressAt) < session.Timeout)
            return false;
        await LeaveOutLostAsync(consumer, left);
        progressAt = session.Time.GetTimestamp();
        return left.All(unreadable.ContainsKey);
    }

    /// <summary>Leaves out those of the partitions without progress that have lost their leader, or wait for the object store.</summary>
    public async Task LeaveOutLostAsync(Consumer consumer, TopicPartition[] stalled)
    {
        foreach (ListedOffset lost in (await LookUpAsync(stalled)).Where(static end => end.Error != ErrorCode.None))
            LeaveOut(lost.Partition, lost.Error.KafkaName());
        TopicPartition[] led = Array.FindAll(stalled, ends.ContainsKey);
        foreach ((TopicPartition partition, long localStart) in await TierOffsets.FindColdAsync(session, led, session.Timeout))
        {
            if ((consumer.Position(partition) ?? 0) < localStart)
                LeaveOut(partition, StoreIsSilent);
        }
    }

    /// <summary>Prints which partitions could not be read.</summary>
    public void Report()
    {
        if (IsComplete)
            return;
        string[] names = [.. unreadable.Select(static each => $"{each.Key} ({each.Value})").Order(StringComparer.Ordinal)];
        string advice = unreadable.ContainsValue(StoreIsSilent)
            ? "'moldau doctor' names the cause"
            : "'moldau cluster status' shows partitions without a leader";
        Terminal.Error($"not read: {Phrases.List(names)}. {advice}");
    }

    private void LeaveOut(TopicPartition partition, string reason)
    {
        ends.Remove(partition);
        unreadable[partition] = reason;
    }

    // A search fails if it needs an object store that does not answer. It finds no offset if all records are older.
    private void Lower(IReadOnlyList<ListedOffset> searches)
    {
        foreach (ListedOffset failed in searches.Where(static each => each.Error != ErrorCode.None))
            LeaveOut(failed.Partition, failed.Error.KafkaName());
        Lower(
            searches
                .Where(static each => each is { Error: ErrorCode.None, Offset: >= 0 })
                .Select(static each => (each.Partition, each.Offset))
        );
    }

    private void Lower(IEnumerable<(TopicPartition Partition, long Offset)> limits)
    {
        foreach ((TopicPartition partition, long offset) in limits.ToArray())
            ends[partition] = Math.Min(ends[partition], offset);
    }

    private Task<IReadOnlyList<ListedOffset>> LookUpAsync(IEnumerable<TopicPartition> partitions) =>
        session.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, isolation, session.Cancellation);
}
