using Moldau.Coordinators.Runtime;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Tiering;

namespace Moldau.Restore;

/// <summary>
/// Fits the records of the group and share coordinators to the restored logs. A position beyond the end of a log would make its consumer
/// skip the records that the new cluster writes there. Thread-safe.
/// </summary>
/// <param name="ends">The end offsets of the restored partitions.</param>
/// <param name="nowMs">The time.</param>
internal sealed class GroupStateRewriter(IReadOnlyDictionary<RemotePartition, long> ends, long nowMs)
{
    // The record types of share groups. Theirs stay, because they tell which partitions have a state.
    private const short FirstShareType = 10,
        LastShareType = 15;

    private readonly Dictionary<(string, int), long> byName = ends.ToDictionary(
        static each => (each.Key.Topic, each.Key.Partition),
        static each => each.Value
    );
    private readonly Dictionary<(Uuid, int), long> byId = ends.ToDictionary(
        static each => (each.Key.TopicId, each.Key.Partition),
        static each => each.Value
    );
    private readonly HashSet<(string Group, string Topic, int Partition)> clamped = [];

    /// <summary>Gets the number of positions whose last record was beyond the end.</summary>
    public int Clamped => clamped.Count;

    /// <summary>
    /// Returns a batch as it is restored; null if nothing is left of it. It gets the new leader epoch, so that a backup that the cluster
    /// takes over does not take the log for the one that it has.
    /// </summary>
    /// <exception cref="RecordFormatException">The batch is damaged.</exception>
    /// <exception cref="WireFormatException">A record is damaged.</exception>
    public byte[]? Rewrite(string topic, ReadOnlyMemory<byte> batch, int leaderEpoch)
    {
        RecordBatch.EnsureValid(batch.Span);
        var header = new RecordBatchHeader(batch.Span);
        if (header.IsControl)
        {
            byte[] marker = batch.ToArray();
            RecordBatch.SetLeaderEpoch(marker, (LeaderEpoch)leaderEpoch);
            return marker;
        }

        var codec = new CoordinatorRecordCodec(topic == TopicNames.ConsumerOffsets ? CoordinatorKind.Group : CoordinatorKind.Share);
        using RecordReader records = RecordReader.Open(batch);
        RecordBatchBuilder? builder = null;
        try
        {
            while (records.MoveNext())
            {
                Record record = records.Current;
                if (
                    !record.Key.HasValue
                    || codec.Decode(record.Key.Memory, record.Value) is not { } decoded
                    || !Fit(decoded, topic, record)
                )
                    continue;
                RecordBatchOptions options = header.IsLegacy ? new() { BaseOffset = record.Offset } : RecordBatchOptions.Of(header);
                builder ??= new RecordBatchBuilder(options with { LeaderEpoch = (LeaderEpoch)leaderEpoch });
                builder.AppendAt(record.Offset, record.TimestampMs, record.Key, CoordinatorRecordCodec.EncodeValue(decoded));
            }

            return builder?.BuildArray();
        }
        finally
        {
            builder?.Dispose();
        }
    }

    // Returns false for the members of groups: their successors would wait until the sessions of the lost ones expire. Without members an
    // offset expires by its own time, which therefore begins again.
    private bool Fit(CoordinatorRecord decoded, string topic, in Record record)
    {
        switch (decoded.Key, decoded.Value)
        {
            case (OffsetCommitKey key, OffsetCommitValue value):
                long offset = Clamp(key.Group, key.Topic, key.Partition, value.Offset);
                (value.LeaderEpoch, value.Offset, value.CommitTimestamp) = (offset == value.Offset ? value.LeaderEpoch : -1, offset, nowMs);
                return true;
            case (LegacyOffsetCommitKey key, LegacyOffsetCommitValue value):
                (value.Offset, value.CommitTimestamp) = (Clamp(key.Group, key.Topic, key.Partition, value.Offset), nowMs);
                return true;
            case (ShareSnapshotKey key, ShareSnapshotValue value):
                Fit(value, key.GroupId, key.TopicId, key.Partition);
                return true;
            case (ShareUpdateKey key, ShareUpdateValue value):
                Fit(value, key.GroupId, key.TopicId, key.Partition);
                return true;
            default:
                return topic == TopicNames.ShareGroupState
                    || decoded.Key is OffsetCommitKey or LegacyOffsetCommitKey
                    || new WireReader(record.Key.Memory).ReadInt16() is >= FirstShareType and <= LastShareType;
        }
    }

    // A topic that the backup lacks begins at 0 if it is created again.
    private long Clamp(string group, string topic, int partition, long offset)
    {
        long end = byName.GetValueOrDefault((topic, partition));
        Note((group, topic, partition), offset > end);
        return Math.Min(offset, end);
    }

    private void Fit(ShareSnapshotValue value, string group, Uuid topicId, int partition)
    {
        long end = byId.GetValueOrDefault((topicId, partition));
        bool isBeyond = value.StartOffset > end || value.StateBatches.Any(batch => batch.LastOffset >= end);
        Note((group, topicId.ToString(), partition), isBeyond);
        if (!isBeyond)
            return;
        (value.StartOffset, value.DeliveryCompleteCount) = (Math.Min(value.StartOffset, end), -1);
        value.StateBatches = [.. value.StateBatches.Where(batch => batch.FirstOffset < end)];
        foreach (ShareSnapshotValue.StateBatch batch in value.StateBatches)
            batch.LastOffset = Math.Min(batch.LastOffset, end - 1);
    }

    private void Fit(ShareUpdateValue value, string group, Uuid topicId, int partition)
    {
        long end = byId.GetValueOrDefault((topicId, partition));
        if (value.StartOffset <= end && value.StateBatches.All(batch => batch.LastOffset < end))
            return;
        Note((group, topicId.ToString(), partition), isBeyond: true);
        (value.StartOffset, value.DeliveryCompleteCount) = (Math.Min(value.StartOffset, end), -1);
        value.StateBatches = [.. value.StateBatches.Where(batch => batch.FirstOffset < end)];
        foreach (ShareUpdateValue.StateBatch batch in value.StateBatches)
            batch.LastOffset = Math.Min(batch.LastOffset, end - 1);
    }

    private void Note((string, string, int) position, bool isBeyond)
    {
        lock (clamped)
        {
            if (isBeyond)
                clamped.Add(position);
            else
                clamped.Remove(position);
        }
    }
}
