using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Runtime.Files;
using Moldau.Storage;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Implements a coordinator's log with a partition that this node leads from an epoch on, until another node does.</summary>
internal sealed class PartitionCoordinatorLog(IPartition partition, int firstEpoch, Purgatory purgatory) : ICoordinatorLog
{
    private const short ProduceVersion = 13;

    private readonly LeaderEpoch since = new(firstEpoch);

    // No record is below 0, so that only the leadership decides.
    public bool IsLed => !partition.Check(ReplicaUse.Serve).IsRefused && partition.Writer.CommitOf(0, since) == ErrorCode.None;

    public bool IsInDoubt => partition.Check(ReplicaUse.Lead).IsRefused;

    public bool HasEnoughReplicas => partition.Replicas.HasEnoughAfterAppend;

    public int BatchBytesMax => partition.Config.MaxMessageBytes;

    public bool HasOtherReplicas => partition.Replicas.HasOtherReplicas;

    public long SizeInBytes => partition.SizeInBytes;

    public long EndOffset => partition.LogEndOffset;

    public long HighWatermark
    {
        get
        {
            // Read first: that of a later leadership may have passed other records.
            long highWatermark = partition.HighWatermark;
            return IsLed ? highWatermark : Offset.None;
        }
    }

    public CoordinatorAppend Append(Memory<byte> batch, VerificationGuard? guard = null, short transactionVersion = 0)
    {
        while (true)
        {
            // Read first: if another node leads after this, the partition refuses the append in this epoch.
            LeaderEpoch epoch = partition.Leadership.Epoch;
            if (!IsLed)
                return new CoordinatorAppend(ErrorCode.NotLeaderOrFollower, Offset.None);
            if (!partition.Replicas.HasEnoughInSync())
                return new CoordinatorAppend(ErrorCode.NotEnoughReplicas, Offset.None);
            var context = new AppendContext(epoch, AppendOrigin.Coordinator, ProduceVersion);
            AppendResult result = partition.Writer.Append(batch, context with { Guard = guard, TransactionVersion = transactionVersion });
            if (result.Error != ErrorCode.NotLeaderOrFollower || partition.Leadership.Epoch == epoch)
                return new CoordinatorAppend(result.Error, result.BaseOffset);
        }
    }

    public ValueTask<ErrorCode> WaitForCommitAsync(long offset, TimeSpan timeout, bool needsReplicas, CancellationToken cancellation) =>
        partition.WaitForCommitAsync(offset, since, purgatory, purgatory.DeadlineAfter(timeout), cancellation, needsReplicas);

    public CoordinatorRead Read(long from, int bytesMax)
    {
        long start = Math.Max(from, partition.LogStartOffset);
        try
        {
            CoordinatorRead read = Copy(start, Math.Min(bytesMax, partition.Memory.LoadBytesMax));

            // Meanwhile the log may have been truncated, and continue with records of another leader.
            return IsLed ? read : new CoordinatorRead(ErrorCode.NotLeaderOrFollower, default, read.StartOffset);
        }
        catch (IOException) when (!IsLed)
        {
            return new CoordinatorRead(ErrorCode.NotLeaderOrFollower, default, partition.LogStartOffset);
        }
    }

    private CoordinatorRead Copy(long start, int bytesMax)
    {
        using PartitionRead read = partition.Reader.ReadBlocking(
            new ReadRange(start, partition.LogEndOffset, bytesMax) { IsValidated = true }
        );
        try
        {
            return new CoordinatorRead(read.Error, read.Error == ErrorCode.None ? read.Records.ToMemory() : default, read.LogStart);
        }
        catch (DiskException shortage) when (shortage.Failure is DiskFailure.Exhausted or DiskFailure.InUse)
        {
            return new CoordinatorRead(ErrorCode.KafkaStorageError, default, read.LogStart);
        }
    }
}
