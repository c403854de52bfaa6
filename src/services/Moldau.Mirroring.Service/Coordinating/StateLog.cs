using System.Text;
using Moldau.Broker.Partitions;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Storage;
using Record = Moldau.Protocol.Batches.Record;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>
/// Keeps the state of all mirrors in the only partition of <c>_moldau_mirrors</c>, for as long as this node leads it in one epoch. Changes
/// are made one at a time, and are visible when they are committed. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // The semaphore has no wait handle.
internal sealed class StateLog(MirrorHost host, IPartition partition, LeaderEpoch epoch)
#pragma warning restore CA1001
{
    private const int StepBytes = 256 << 10;

    private readonly SemaphoreSlim turn = new(1);
    private volatile CoordinatorState state = new();

    // The offset below which the state has the records.
    private long replayedTo;

    public CoordinatorState State => state;

    /// <summary>Reads what the partition has, and commits the records that a function makes of that state, all or none.</summary>
    /// <exception cref="MirrorException">The function refuses, or the records are not known to be committed.</exception>
    public async Task ChangeAsync(Func<CoordinatorState, IEnumerable<StateRecord>> change, CancellationToken cancellation)
    {
        using SemaphoreHold held = await SemaphoreHold.TakeAsync(turn, CancellationToken.None);
        // A write whose wait has ended may be committed since.
        await CatchUpAsync(cancellation);
        if (change(state).ToList() is not { Count: > 0 } records)
            return;
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = (Offset)replayedTo, LeaderEpoch = epoch });
        long nowMs = host.NowMs;
        foreach (StateRecord record in records)
            batch.Append(nowMs, Encoding.UTF8.GetBytes(record.Key), record.Value);
        AppendResult result = default;
        await partition.RunBlockingAsync(host.Threads, () =>
            result = partition.Writer.AppendCopied(batch.Build(), epoch, WriteMode.Mirror)
        );
        Check(result.Error);
        Check(await host.CommitAsync(partition, replayedTo + records.Count, epoch, cancellation));
        (state, replayedTo) = (records.Aggregate(state, static (known, record) => known.Replay(record)), replayedTo + records.Count);
    }

    /// <summary>Commits records that do not depend on each other, in batches of a bounded size.</summary>
    /// <exception cref="MirrorException">Some are not known to be committed.</exception>
    public async Task ChangeInStepsAsync(IEnumerable<StateRecord> records, CancellationToken cancellation)
    {
        long bytes = 0;
        foreach (var step in records.GroupBy(each => (bytes += each.Key.Length + (each.Value?.Length ?? 0)) / StepBytes))
            await ChangeAsync(_ => step, cancellation);
    }

    private static void Check(ErrorCode error)
    {
        if (error != ErrorCode.None)
            throw new MirrorException(
                ErrorCode.CoordinatorNotAvailable,
                $"the topic {ServiceTopics.Mirrors} is not available: {error.KafkaName()}"
            );
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        long end = partition.LogEndOffset;
        Check(await host.CommitAsync(partition, end, epoch, cancellation));
        while ((replayedTo = Math.Max(replayedTo, partition.LogStartOffset)) < end)
        {
            ErrorCode error = ErrorCode.None;
            await partition.RunBlockingAsync(host.Threads, () => error = ReplayNext(end));
            Check(error);
        }
    }

    private ErrorCode ReplayNext(long end)
    {
        using PartitionRead read = partition.Reader.ReadBlocking(
            new ReadRange(replayedTo, end, Limits.FetchBytesMin) { IsValidated = true }
        );
        if (read.Error != ErrorCode.None || read.Records.Length == 0)
            return read.Error == ErrorCode.None ? ErrorCode.CorruptMessage : read.Error;
        try
        {
            ReadOnlyMemory<byte> bytes = read.Records.ToMemory();
            for (var walk = new RecordBatchEnumerator(bytes.Span); walk.MoveNextOrThrow(); replayedTo = walk.Current.LastOffset + 1)
            {
                CoordinatorState next = state;
                foreach (Record record in RecordReader.Open(bytes.Slice(walk.Position, walk.CurrentBytes.Length)))
                    next = next.Replay(new StateRecord(Encoding.UTF8.GetString(record.Key.Span), record.Value.ToArray()));
                state = next;
            }

            return ErrorCode.None;
        }
        catch (Exception unreadable) when (unreadable is IOException or RecordFormatException or System.Text.Json.JsonException)
        {
            return ErrorCode.CorruptMessage;
        }
    }
}
