using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Records;

/// <summary>
/// Commits the position behind the printed records in each assigned partition, also where there were none: a partition without a committed
/// offset would start at its end in the next run. Seeks such partitions to the position given with <c>--from</c>.
/// </summary>
internal sealed class GroupOffsetCommitter(Session session, Consumer consumer, ConsumerOptions options, OffsetArgument? from)
    : IRebalanceListener
{
    /// <summary>How long the command waits at its end for the positions of partitions that it has not read yet.</summary>
    private static readonly TimeSpan PositionsTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The first record that is not printed, in partitions where the position is behind it.</summary>
    private readonly Dictionary<TopicPartition, long> unprinted = [];

    /// <summary>The first record that was read but will not be printed.</summary>
    private readonly Dictionary<TopicPartition, long> skipped = [];

    private readonly Dictionary<TopicPartition, long> committed = [];
    private long committedAt = session.Time.GetTimestamp();
    private bool hasPrintedHint;
    private bool hasJoined;

    /// <summary>Gets the name of the group.</summary>
    public string Group => options.GroupId!;

    /// <summary>Notes the records of a poll before they are printed.</summary>
    public void OnRead(IReadOnlyList<ConsumedRecord> records)
    {
        TopicPartition last = default;
        foreach (ConsumedRecord record in records)
        {
            if (record.Partition == last)
                continue;
            last = record.Partition;
            unprinted.TryAdd(last, record.Offset);
        }
    }

    /// <summary>Notes a record that is not printed, because the maximum or the end was reached.</summary>
    public void OnSkipped(in ConsumedRecord record) => skipped.TryAdd(record.Partition, record.Offset);

    /// <summary>Makes the printed records eligible for a commit, because the output buffer was flushed.</summary>
    public void OnFlushed()
    {
        unprinted.Clear();
        foreach ((TopicPartition partition, long offset) in skipped)
            unprinted[partition] = offset;
    }

    /// <summary>Commits if the commit interval has passed.</summary>
    public Task CommitWhenDueAsync() =>
        session.Time.GetElapsedTime(committedAt) < options.AutoCommitInterval ? Task.CompletedTask : CommitAsync();

    /// <summary>Commits for the last time, after the positions of all partitions are known.</summary>
    public async Task CommitLastAsync()
    {
        long start = session.Time.GetTimestamp();
        while (
            consumer.Assignment.Any(partition => consumer.Position(partition) is null)
            && session.Time.GetElapsedTime(start) < PositionsTimeout
            && !session.Cancellation.IsCancellationRequested
        )
        {
            foreach (TopicPartition partition in consumer.Assignment)
                consumer.Pause(partition);
            try
            {
                OnRead(await consumer.PollAsync(TimeSpan.FromMilliseconds(20), session.Cancellation));
            }
            catch (Exception e) when (e is KafkaException or OperationCanceledException)
            {
                break;
            }
        }

        await CommitAsync();
    }

    /// <summary>Returns whether the group has assigned all partitions to other members, and plans no change.</summary>
    public async Task<bool> IsLeftOutAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        if (!hasJoined || consumer.Assignment.Count > 0)
            return false;
        GroupDescription description = await session.Admin.Groups.DescribeAsync(Group, session.Cancellation);
        return description.State == "Stable"
            && !partitions.Except(description.Members.SelectMany(static member => member.Assignment)).Any();
    }

    private async Task CommitAsync()
    {
        committedAt = session.Time.GetTimestamp();
        if (!options.AutoCommit)
            return;
        List<CommittedOffset> offsets = [];
        foreach (TopicPartition partition in consumer.Assignment)
        {
            long? offset = unprinted.TryGetValue(partition, out long first) ? first : consumer.Position(partition);
            if (offset is { } position && committed.GetValueOrDefault(partition, -1) != position)
                offsets.Add(new CommittedOffset(partition, position));
        }

        if (offsets.Count == 0)
            return;
        try
        {
            await consumer.CommitAsync(offsets, CancellationToken.None);
            foreach (CommittedOffset offset in offsets)
                committed[offset.Partition] = offset.Offset;
        }
        catch (KafkaException e)
        {
            Terminal.Warning(
                $"the offsets of the last records were not committed, so the group will read these records again: {e.Message}"
            );
        }
    }

    public async ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        hasJoined = true;
        if (from is not { } position || partitions.Count == 0)
            return;
        HashSet<TopicPartition> known =
        [
            .. (await session.Admin.Groups.OffsetsAsync(Group, partitions, cancellation))
                .Where(static each => each.Offset >= 0)
                .Select(static each => each.Partition),
        ];
        await position.SeekAsync(session, consumer, [.. partitions.Where(partition => !known.Contains(partition))]);
        if (known.Count == 0 || hasPrintedHint)
            return;
        hasPrintedHint = true;
        string hint = $"continues at its committed offsets. To change them: moldau group reset {Group} --to POSITION";
        // Scripts pass beginning or end in every run, as applications set auto.offset.reset.
        if (position is { Offset: not null } or { Time: not null })
            Terminal.Warning($"--from is ignored in {Numbers.Of(known.Count, "partition")}, where group '{Group}' {hint}");
        else if (Terminal.IsInteractive)
            Console.Error.WriteLine($"Group '{Group}' {hint}");
    }

    public async ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        await CommitAsync();
        Forget(partitions);
    }

    public ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        Forget(partitions);
        return ValueTask.CompletedTask;
    }

    private void Forget(IReadOnlyList<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions)
        {
            unprinted.Remove(partition);
            skipped.Remove(partition);
            committed.Remove(partition);
        }
    }
}
