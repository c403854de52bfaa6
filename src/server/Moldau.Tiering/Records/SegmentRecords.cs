using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Tiering.Records;

/// <summary>Converts between segments and the values of <c>__remote_log_metadata</c>. Its records have no keys.</summary>
public static class SegmentRecords
{
    /// <summary>
    /// Returns the value that records the state of a segment: the whole segment when its copy starts, otherwise the change.
    /// </summary>
    /// <exception cref="ArgumentException">Apache Kafka's brokers would stop reading the topic at this record.</exception>
    public static byte[] Encode(RemoteSegment segment)
    {
        if (Objection(segment) is { } reason)
            throw new ArgumentException($"segment {segment.Id} of {segment.Partition} cannot be recorded: {reason}", nameof(segment));
        using var writer = new WireWriter();
        RecordFraming.WriteMetadata(writer, segment.State == RemoteSegmentState.CopyStarted ? Whole(segment) : Change(segment), 0);
        return writer.ToArray();
    }

    /// <summary>Returns why Apache Kafka refuses a segment; null if it accepts it.</summary>
    internal static string? Objection(RemoteSegment segment) =>
        !Enum.IsDefined(segment.State) ? $"its state {(int)segment.State} is not known"
        : segment.StartOffset < 0 || segment.EndOffset < segment.StartOffset
            ? $"it has the offsets {segment.StartOffset} to {segment.EndOffset}"
        : segment.Epochs.IsDefaultOrEmpty ? "it has no leader epoch"
        : !AreAscending(segment.Epochs) ? "its leader epochs do not ascend"
        : null;

    /// <summary>Returns the segment of a record, with a given instance of its partition, so that segments share the topic's name.</summary>
    internal static RemoteSegment ToSegment(RemoteLogSegmentMetadataRecord record, RemotePartition partition)
    {
        ImmutableArray<SegmentEpoch>.Builder epochs = ImmutableArray.CreateBuilder<SegmentEpoch>(record.SegmentLeaderEpochs.Count);
        foreach (RemoteLogSegmentMetadataRecord.SegmentLeaderEpochEntry entry in record.SegmentLeaderEpochs)
            epochs.Add(new SegmentEpoch(entry.LeaderEpoch, entry.Offset));
        epochs.Sort(static (left, right) => left.Epoch.CompareTo(right.Epoch));
        return new RemoteSegment
        {
            Partition = partition,
            Id = record.RemoteLogSegmentId.Id,
            StartOffset = record.StartOffset,
            EndOffset = record.EndOffset,
            MaxTimestampMs = record.MaxTimestampMs,
            SizeBytes = record.SegmentSizeInBytes,
            Epochs = epochs.MoveToImmutable(),
            BrokerId = record.BrokerId,
            EventTimeMs = record.EventTimestampMs,
            CustomMetadata = record.CustomMetadata,
            IsTransactionIndexEmpty = record.TxnIndexEmpty,
            State = (RemoteSegmentState)record.RemoteLogSegmentState,
        };
    }

    private static bool AreAscending(ImmutableArray<SegmentEpoch> epochs)
    {
        for (int i = 1; i < epochs.Length; i++)
        {
            if (epochs[i].Epoch <= epochs[i - 1].Epoch)
                return false;
        }

        return true;
    }

    private static RemoteLogSegmentMetadataRecord Whole(RemoteSegment segment)
    {
        var record = new RemoteLogSegmentMetadataRecord
        {
            StartOffset = segment.StartOffset,
            EndOffset = segment.EndOffset,
            BrokerId = segment.BrokerId,
            MaxTimestampMs = segment.MaxTimestampMs,
            EventTimestampMs = segment.EventTimeMs,
            SegmentSizeInBytes = segment.SizeBytes,
            CustomMetadata = segment.CustomMetadata,
            RemoteLogSegmentState = (sbyte)segment.State,
            TxnIndexEmpty = segment.IsTransactionIndexEmpty,
        };
        RemoteLogSegmentMetadataRecord.TopicIdPartitionEntry owner = record.RemoteLogSegmentId.TopicIdPartition;
        (owner.Id, owner.Name, owner.Partition) = segment.Partition;
        record.RemoteLogSegmentId.Id = segment.Id;
        foreach (SegmentEpoch epoch in segment.Epochs)
            record.SegmentLeaderEpochs.Add(new() { LeaderEpoch = epoch.Epoch, Offset = epoch.StartOffset });
        return record;
    }

    private static RemoteLogSegmentMetadataUpdateRecord Change(RemoteSegment segment)
    {
        var record = new RemoteLogSegmentMetadataUpdateRecord
        {
            BrokerId = segment.BrokerId,
            EventTimestampMs = segment.EventTimeMs,
            CustomMetadata = segment.CustomMetadata,
            RemoteLogSegmentState = (sbyte)segment.State,
        };
        RemoteLogSegmentMetadataUpdateRecord.TopicIdPartitionEntry owner = record.RemoteLogSegmentId.TopicIdPartition;
        (owner.Id, owner.Name, owner.Partition) = segment.Partition;
        record.RemoteLogSegmentId.Id = segment.Id;
        return record;
    }
}
