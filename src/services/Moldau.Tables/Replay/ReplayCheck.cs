using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Tables.Decoding;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Upserts;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Replay;

/// <summary>Specifies how an error row is handled.</summary>
internal enum Verdict
{
    Replay,

    /// <summary>The table has the record, or a later change of its key.</summary>
    Obsolete,

    /// <summary>Its key has no row, and the topic no longer shows whether a later record has deleted it.</summary>
    Unknown,
}

/// <summary>Finds the error rows that would give a table a second row, or undo a later update or delete.</summary>
internal sealed class ReplayCheck(TableWriter writer, RecordRouter router, ColumnSteps columns)
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(60);

    private readonly LakeTable lake = writer.Lake;

    /// <param name="records">The records, in the order of their partitions and offsets.</param>
    public async Task<Verdict[]> JudgeAsync(ConsumedRecord[] records, CancellationToken cancellation)
    {
        var verdicts = new Verdict[records.Length];
        if (records.Length > 0)
            await (
                writer.Upserts is null
                    ? JudgeAppendsAsync(records, verdicts, cancellation)
                    : JudgeUpsertsAsync(records, verdicts, cancellation)
            );
        return verdicts;
    }

    /// <summary>Adds the keys of error rows to the <see cref="FailedKeys"/>, unless a later record has given them a row.</summary>
    public async Task NoteFailedAsync(ConsumedRecord[] records, CancellationToken cancellation)
    {
        (UInt128?[] keys, Dictionary<UInt128, ChangeOrder> rows) = await FindRowsAsync(records, cancellation);
        for (int i = 0; i < records.Length; i++)
        {
            if (keys[i] is { } key && (!rows.TryGetValue(key, out ChangeOrder row) || IsBefore(row, records[i])))
                writer.Upserts!.Failed.Add(key);
        }
    }

    private bool IsBefore(ChangeOrder row, in ConsumedRecord record) =>
        row.Precedes(ChangeOrder.Of(record), writer.Committed.Generation > 0);

    private async Task<(UInt128?[] Keys, Dictionary<UInt128, ChangeOrder> Rows)> FindRowsAsync(
        ConsumedRecord[] records,
        CancellationToken cancellation
    )
    {
        var keys = new UInt128?[records.Length];
        for (int i = 0; i < records.Length; i++)
            keys[i] = await HashAsync(records[i], cancellation);
        return (keys, await writer.Upserts!.FindAsync(writer.Batch, [.. keys.OfType<UInt128>()], cancellation));
    }

    private async Task JudgeAppendsAsync(ConsumedRecord[] records, Verdict[] verdicts, CancellationToken cancellation)
    {
        HashSet<ChangeOrder> lacking = [.. records.Select(static record => ChangeOrder.Of(record))];
        (long first, long last) = (lacking.Min(static each => each.Offset), lacking.Max(static each => each.Offset));
        int offsetId = lake.Metadata.Schema.FindSource(RowLayout.OffsetColumn)!.Id;
        foreach (LiveFile file in (await FileInventory.TakeAllAsync(lake, lake.Metadata, offsetId, cancellation)).Data)
        {
            if (
                file.KeyBounds is ({ Length: sizeof(long) } lower, { Length: sizeof(long) } upper)
                && (BitConverter.ToInt64(lower) > last || BitConverter.ToInt64(upper) < first)
            )
                continue;
            await OrderColumns.ScanAsync(lake, file, static _ => true, (_, order) => lacking.Remove(order), cancellation);
        }
        for (int i = 0; i < records.Length; i++)
            verdicts[i] = lacking.Remove(ChangeOrder.Of(records[i])) ? Verdict.Replay : Verdict.Obsolete;
    }

    private async Task JudgeUpsertsAsync(ConsumedRecord[] records, Verdict[] verdicts, CancellationToken cancellation)
    {
        (UInt128?[] keys, Dictionary<UInt128, ChangeOrder> rows) = await FindRowsAsync(records, cancellation);
        List<int> rowless = [];
        for (int i = 0; i < records.Length; i++)
        {
            // A row that is older than the record also proves that no delete has followed.
            if (keys[i] is { } key && rows.TryGetValue(key, out ChangeOrder row))
                verdicts[i] = IsBefore(row, records[i]) ? Verdict.Replay : Verdict.Obsolete;
            else if (keys[i] is not null)
                rowless.Add(i);
        }
        foreach (IGrouping<TopicPartition, int> same in rowless.GroupBy(i => records[i].Partition))
        {
            ILookup<UInt128, int> byKey = same.ToLookup(i => keys[i]!.Value);
            foreach (int i in same)
                verdicts[i] = Verdict.Unknown;
            await ReadTopicAsync(
                same.Key,
                records[same.First()].Offset,
                later => FollowAsync(later, byKey, records, verdicts, cancellation),
                cancellation
            );
        }
    }

    // Compaction removes a record before a later delete of its key, so the topic shows all deletes after a record that it still has.
    private async Task FollowAsync(
        ConsumedRecord read,
        ILookup<UInt128, int> byKey,
        ConsumedRecord[] records,
        Verdict[] verdicts,
        CancellationToken cancellation
    )
    {
        if (await HashAsync(read, cancellation) is not { } key || !byKey.Contains(key))
            return;
        bool isDelete = !read.Value.HasValue || (await columns.PeekAsync(read, cancellation))?.Kind == ChangeKind.Delete;
        foreach (int i in byKey[key])
        {
            if (ChangeOrder.Of(read) == ChangeOrder.Of(records[i]))
                verdicts[i] = Verdict.Replay;
            else if (isDelete && read.Offset > records[i].Offset)
                verdicts[i] = Verdict.Obsolete;
        }
    }

    private async Task ReadTopicAsync(TopicPartition partition, long from, Func<ConsumedRecord, Task> read, CancellationToken cancellation)
    {
        long end = writer.Committed.Offsets.ElementAtOrDefault(partition.Partition);
        await using var consumer = new Consumer(lake.Context.Client, TopicReader.Options with { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([partition]);
        consumer.Seek(partition, from);
        for (
            (long position, DateTimeOffset heard) = (from, lake.Context.Now);
            position < Math.Min(end, consumer.EndOffset(partition) ?? end);

        )
        {
            foreach (
                ConsumedRecord record in (await consumer.PollAsync(lake.Context.Pacing.Poll / 10, cancellation)).Where(each =>
                    each.Offset < end
                )
            )
                await read(record);
            if (consumer.Position(partition) is { } next && next != position)
                (position, heard) = (next, lake.Context.Now);
            else if (lake.Context.Now - heard > SilenceMax)
                throw new KafkaTimeoutException($"cannot read {partition} at offset {position} within {SilenceMax.TotalSeconds} s");
        }
    }

    private async ValueTask<UInt128?> HashAsync(ConsumedRecord record, CancellationToken cancellation)
    {
        while (record.Key.HasValue)
        {
            Obstacle obstacle = router.Identify(Payload.Of(record, isKey: true), writer.Batch.Changes!, out ReadOnlySpan<byte> identity);
            if (obstacle == Obstacle.None)
                return writer.Batch.Changes!.Include(identity);
            await columns.ClearAsync(obstacle, [record], cancellation);
        }
        return null;
    }
}
