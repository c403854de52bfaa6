using System.Buffers.Binary;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Coordination.Failover;

/// <summary>Represents a coordinator's log on a simulated replica, while that leads.</summary>
internal sealed class ReplicaLog(PartitionReplica replica, IScheduler scheduler) : ICoordinatorLog
{
    private readonly int since = replica.Known.Epoch;

    public bool IsLed => replica.IsLeader && since >= replica.LeadingSince;

    public int BatchBytesMax => 1_000_000;

    public long EndOffset => replica.EndOffset;

    public long HighWatermark => IsLed ? replica.HighWatermark : -1;

    public CoordinatorAppend Append(Memory<byte> batch, VerificationGuard? guard = null, short transactionVersion = 0)
    {
        if (!IsLed)
            return new CoordinatorAppend(ErrorCode.NotLeaderOrFollower, -1);
        long first = EndOffset;
        byte[] copy = batch.ToArray();
        BinaryPrimitives.WriteInt64BigEndian(copy, first);
        replica.Append(new ReplicaBatch(copy, first + new RecordBatchHeader(copy).LastOffsetDelta + 1));
        return new CoordinatorAppend(ErrorCode.None, first);
    }

    public bool HasEnoughReplicas => true;

    public async ValueTask<ErrorCode> WaitForCommitAsync(long offset, TimeSpan timeout, bool needsReplicas, CancellationToken cancellation)
    {
        DateTimeOffset deadline = scheduler.Time.GetUtcNow() + timeout;
        while (HighWatermark < offset)
        {
            if (!IsLed)
                return ErrorCode.NotLeaderOrFollower;
            if (scheduler.Time.GetUtcNow() >= deadline)
                return ErrorCode.RequestTimedOut;
            await scheduler.Delay(TimeSpan.FromMilliseconds(1), cancellation);
        }

        return ErrorCode.None;
    }

    public CoordinatorRead Read(long from, int bytesMax)
    {
        if (!IsLed)
            return new CoordinatorRead(ErrorCode.NotLeaderOrFollower, default, 0);
        var read = new List<byte>();
        foreach (ReplicaBatch batch in replica.Batches.SkipWhile(batch => batch.End <= from))
        {
            if (read.Count > 0 && read.Count + batch.Bytes.Length > bytesMax)
                break;
            read.AddRange(batch.Bytes);
        }

        return new CoordinatorRead(ErrorCode.None, read.ToArray(), 0);
    }
}
