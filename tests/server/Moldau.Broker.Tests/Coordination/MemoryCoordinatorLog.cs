using System.Buffers.Binary;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Represents a coordinator's log in memory, with commits and errors that a test controls.</summary>
internal sealed class MemoryCoordinatorLog(IScheduler scheduler) : ICoordinatorLog
{
    private readonly List<byte[]> batches = [];
    private long committed;

    public int BatchBytesMax { get; init; } = 1_000_000;

    public long EndOffset { get; private set; }

    /// <summary>Gets or sets whether the leadership lasts. Appends, reads and waits fail when it has ended.</summary>
    public bool IsLed { get; set; } = true;

    public int BatchCount => batches.Count;

    public IReadOnlyList<byte[]> Batches => batches;

    public int Reads { get; private set; }

    /// <summary>Gets or sets whether records are committed a moment after their append, or by <see cref="Commit"/>.</summary>
    public bool Commits { get; set; } = true;

    /// <summary>Gets or sets the error of appends.</summary>
    public ErrorCode AppendError { get; set; }

    /// <summary>Gets or sets the error of waits for a commit.</summary>
    public ErrorCode CommitError { get; set; }

    /// <summary>Gets or sets the error of reads.</summary>
    public ErrorCode ReadError { get; set; }

    /// <summary>Gets or sets an action that runs once, after the next read.</summary>
    public Action? AfterRead { get; set; }

    public long HighWatermark => IsLed ? committed : -1;

    public CoordinatorAppend Append(Memory<byte> batch, VerificationGuard? guard = null, short transactionVersion = 0)
    {
        if (!IsLed)
            return new CoordinatorAppend(ErrorCode.NotLeaderOrFollower, -1);
        if (AppendError != ErrorCode.None)
            return new CoordinatorAppend(AppendError, -1);
        byte[] copy = batch.ToArray();
        BinaryPrimitives.WriteInt64BigEndian(copy, EndOffset);
        batches.Add(copy);
        long first = EndOffset;
        EndOffset += new RecordBatchHeader(copy).LastOffsetDelta + 1;
        if (Commits)
            _ = CommitSoonAsync();
        return new CoordinatorAppend(ErrorCode.None, first);
    }

    public void Commit() => committed = EndOffset;

    public void Commit(long before) => committed = before;

    public bool HasEnoughReplicas => true;

    public async ValueTask<ErrorCode> WaitForCommitAsync(long offset, TimeSpan timeout, bool needsReplicas, CancellationToken cancellation)
    {
        DateTimeOffset deadline = scheduler.Time.GetUtcNow() + timeout;
        while (HighWatermark < offset)
        {
            if (!IsLed)
                return ErrorCode.NotLeaderOrFollower;
            if (CommitError != ErrorCode.None)
                return CommitError;
            if (scheduler.Time.GetUtcNow() >= deadline)
                return ErrorCode.RequestTimedOut;
            await scheduler.Delay(TimeSpan.FromMilliseconds(1), cancellation);
        }

        return ErrorCode.None;
    }

    public CoordinatorRead Read(long from, int bytesMax)
    {
        Reads++;
        if (!IsLed)
            return new CoordinatorRead(ErrorCode.NotLeaderOrFollower, default, 0);
        if (ReadError != ErrorCode.None)
            return new CoordinatorRead(ReadError, default, 0);
        IEnumerable<byte[]> rest = batches.Where(batch => new RecordBatchHeader(batch).LastOffset >= from);
        byte[] all = [.. rest.SelectMany(batch => batch)];
        int first = rest.First().Length;
        Action? after = AfterRead;
        AfterRead = null;
        after?.Invoke();
        return new CoordinatorRead(ErrorCode.None, all.AsMemory(0, Math.Min(all.Length, Math.Max(first, bytesMax))), 0);
    }

    /// <summary>Appends a record as another producer.</summary>
    public void AppendRaw(byte[] key, byte[]? value)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(1, key, value);
        Append(builder.Build());
    }

    private async Task CommitSoonAsync()
    {
        await scheduler.Delay(TimeSpan.FromMilliseconds(1));
        Commit();
    }
}
