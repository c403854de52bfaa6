using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Replays a partition of a coordinator's topic into a new shard.</summary>
internal sealed class ShardLoader(ICoordinatorShard shard, ICoordinatorLog log, CoordinatorOptions options, LoadTurns turns)
{
    private readonly CoordinatorRecordCodec codec = new(options.Kind);
    private long next;

    /// <summary>Gets what counts the state while it grows; null if nothing does.</summary>
    public ShardMemory? Memory { get; init; }

    /// <summary>Gets the offset up to which all records have been replayed.</summary>
    public long End { get; private set; }

    /// <summary>Gets the number of records replayed.</summary>
    public int Records { get; private set; }

    /// <summary>Gets the number of records of unknown types, which a later release has written. They are skipped.</summary>
    public int UnknownRecords { get; private set; }

    /// <summary>Reads to the end of the log. Returns the error of a read that failed; the next call continues there.</summary>
    /// <exception cref="IOException">A batch or a record is corrupt.</exception>
    public async Task<ErrorCode> LoadAsync(IScheduler scheduler, CancellationToken cancellation)
    {
        End = log.EndOffset;
        shard.OnCommitted(scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), log.HighWatermark);
        while (next < End && !cancellation.IsCancellationRequested)
        {
            if (!await turns.TryEnterAsync(cancellation))
                break;
            try
            {
                CoordinatorRead read = default;
                await scheduler.RunColdRead(() => read = log.Read(next, options.LoadBufferBytes));
                if (read.Error != ErrorCode.None)
                    return read.Error;
                next = Math.Max(next, read.StartOffset);

                // Compaction may have removed the last records of the log.
                if (read.Batches.IsEmpty)
                    return ErrorCode.None;
                Replay(read.Batches);
            }
            finally
            {
                turns.Leave();
            }
        }

        return ErrorCode.None;
    }

    private void Replay(ReadOnlyMemory<byte> batches)
    {
        long before = next;
        var walk = new RecordBatchEnumerator(batches.Span);
        while (walk.MoveNext())
        {
            RecordBatchHeader header = walk.Current;
            ReplayBatch(header, batches.Slice(walk.Position, header.SizeInBytes));
            Memory?.Loaded(header.SizeInBytes);
            Memory?.Count(shard.StateBytes);
            next = header.LastOffset + 1;
            End = Math.Max(End, next);
        }

        // The checksum does not cover the offset: a corrupt one must not make the loader read a batch again.
        if (next <= before)
            throw new RecordFormatException(RecordFormatError.Batch, $"no whole batch at offset {before}");
    }

    private void ReplayBatch(RecordBatchHeader header, ReadOnlyMemory<byte> batch)
    {
        if (GapBatch.Is(header))
            shard.ReplayGap();
        ProducerId producer = header.IsTransactional ? header.ProducerId : ProducerId.None;
        foreach (Record record in RecordReader.Open(batch))
        {
            if (header.IsControl)
                ReplayControl(record.Offset, producer, record.ControlType);
            else if (codec.Decode(record.Key.Memory, record.Value) is { } decoded)
                ReplayOne(record.Offset, producer, decoded with { TimestampMs = record.TimestampMs });
            else
                UnknownRecords++;
        }
    }

    private void ReplayOne(long offset, ProducerId producer, CoordinatorRecord record)
    {
        shard.Replay(offset, producer, record);
        Records++;
    }

    private void ReplayControl(long offset, ProducerId producer, ControlRecordType? type)
    {
        if (type is ControlRecordType.Commit or ControlRecordType.Abort)
            shard.ReplayEndTransaction(offset, producer, type == ControlRecordType.Commit);
    }
}
