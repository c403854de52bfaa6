using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Sharing.State;

/// <summary>Represents the durable state of a share partition: its last snapshot with the updates since. Immutable.</summary>
public sealed record ShareState
{
    /// <summary>The start offset of a partition that the group has not begun to read.</summary>
    public const long NotBegun = -1;

    /// <summary>The state that a summary shows of a partition without any.</summary>
    public static readonly ShareState None = new() { StartOffset = NotBegun, CompleteCount = -1 };

    /// <summary>Gets the number of the snapshot.</summary>
    public int SnapshotEpoch { get; init; }

    /// <summary>Gets the epoch of the state, which is raised when the offsets of the group are changed. Earlier leaders are fenced.</summary>
    public int StateEpoch { get; init; }

    /// <summary>Gets the leader epoch of the last leader that has read the state.</summary>
    public int LeaderEpoch { get; init; }

    /// <summary>
    /// Gets whether the offsets were written by the leader of epoch 0. A <see cref="LeaderEpoch"/> of 0 does not tell: a reset leaves it
    /// with a start anywhere in the log, and Apache Kafka keeps it then until the next change of the leader.
    /// </summary>
    public bool IsOfFirstEpoch { get; init; }

    /// <summary>Gets where <see cref="LeaderEpoch"/> begins; null for epoch 0, and if its leader has not told.</summary>
    public EpochOrigin? Origin { get; init; }

    /// <summary>Gets the origin for a record or a summary of the state. The first epoch needs none.</summary>
    public EpochOrigin? StoredOrigin => IsOfFirstEpoch ? null : Origin;

    /// <summary>Gets the offset below which nothing is delivered any more; <see cref="NotBegun"/> if the group has not begun.</summary>
    public long StartOffset { get; init; }

    /// <summary>Gets the number of records after the start that need no delivery, for the lag (KIP-1226); -1 if it is unknown.</summary>
    public int CompleteCount { get; init; }

    /// <summary>Gets the states of records after the start.</summary>
    public IReadOnlyList<DeliveryBatch> Batches { get; init; } = [];

    /// <summary>Gets when the state was last changed, as of the snapshot.</summary>
    public long CreatedMs { get; init; }

    /// <summary>Gets when the snapshot was written. Later than <see cref="CreatedMs"/> if it only repeats an older one.</summary>
    public long WrittenMs { get; init; }

    /// <summary>Gets the offset of the snapshot. Earlier records of the partition are not needed.</summary>
    internal long SnapshotOffset { get; init; }

    /// <summary>Gets the number of updates since the snapshot.</summary>
    internal int Updates { get; init; }

    internal static ShareState From(ShareSnapshotValue value, long offset) =>
        new()
        {
            SnapshotEpoch = value.SnapshotEpoch,
            StateEpoch = value.StateEpoch,
            LeaderEpoch = value.LeaderEpoch,
            IsOfFirstEpoch = value.IsOfFirstEpoch,
            Origin = value.Origin,
            StartOffset = value.StartOffset,
            CompleteCount = value.DeliveryCompleteCount,
            Batches = [.. value.StateBatches.Select(Read)],
            CreatedMs = value.CreateTimestamp,
            WrittenMs = value.WriteTimestamp,
            SnapshotOffset = offset,
        };

    internal ShareState With(ShareUpdateValue update)
    {
        long start = update.StartOffset == NotBegun ? StartOffset : update.StartOffset;
        return this with
        {
            LeaderEpoch = update.LeaderEpoch == -1 ? LeaderEpoch : update.LeaderEpoch,
            IsOfFirstEpoch = update.IsOfFirstEpoch,
            Origin = update.Origin,
            StartOffset = start,
            CompleteCount = update.DeliveryCompleteCount,
            Batches = DeliveryBatch.JoinFinished(DeliveryBatch.Combine(Batches, update.StateBatches.Select(Read), start)),
            Updates = Updates + 1,
        };
    }

    internal CoordinatorRecord ToSnapshot(SharePartitionKey key) =>
        new(
            new ShareSnapshotKey
            {
                GroupId = key.GroupId,
                TopicId = key.TopicId,
                Partition = key.Partition,
            },
            new ShareSnapshotValue
            {
                SnapshotEpoch = SnapshotEpoch,
                StateEpoch = StateEpoch,
                LeaderEpoch = LeaderEpoch,
                StartOffset = StartOffset,
                DeliveryCompleteCount = CompleteCount,
                CreateTimestamp = CreatedMs,
                WriteTimestamp = WrittenMs,
                IsOfFirstEpoch = IsOfFirstEpoch,
                Origin = StoredOrigin,
                StateBatches =
                [
                    .. Batches.Select(static batch => new ShareSnapshotValue.StateBatch
                    {
                        FirstOffset = batch.FirstOffset,
                        LastOffset = batch.LastOffset,
                        DeliveryState = (sbyte)batch.State,
                        DeliveryCount = batch.DeliveryCount,
                    }),
                ],
            },
            0
        );

    /// <summary>Returns the record that adds batches to the state and takes over its offset, count and leader epoch.</summary>
    internal CoordinatorRecord ToUpdate(SharePartitionKey key, IEnumerable<DeliveryBatch> added) =>
        new(
            new ShareUpdateKey
            {
                GroupId = key.GroupId,
                TopicId = key.TopicId,
                Partition = key.Partition,
            },
            new ShareUpdateValue
            {
                SnapshotEpoch = SnapshotEpoch,
                LeaderEpoch = LeaderEpoch,
                StartOffset = StartOffset,
                DeliveryCompleteCount = CompleteCount,
                IsOfFirstEpoch = IsOfFirstEpoch,
                Origin = StoredOrigin,
                StateBatches =
                [
                    .. added.Select(static batch => new ShareUpdateValue.StateBatch
                    {
                        FirstOffset = batch.FirstOffset,
                        LastOffset = batch.LastOffset,
                        DeliveryState = (sbyte)batch.State,
                        DeliveryCount = batch.DeliveryCount,
                    }),
                ],
            },
            0
        );

    private static DeliveryBatch Read(ShareSnapshotValue.StateBatch batch) =>
        new(batch.FirstOffset, batch.LastOffset, (DeliveryState)batch.DeliveryState, batch.DeliveryCount);

    private static DeliveryBatch Read(ShareUpdateValue.StateBatch batch) =>
        new(batch.FirstOffset, batch.LastOffset, (DeliveryState)batch.DeliveryState, batch.DeliveryCount);
}
