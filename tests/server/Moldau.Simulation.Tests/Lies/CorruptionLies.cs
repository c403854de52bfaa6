using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>The lies that <see cref="Corruption.CorruptionScenario"/> has to notice.</summary>
internal static class CorruptionLies
{
    /// <summary>Gets all of them.</summary>
    public static IReadOnlyList<Lie> All { get; } =
    [
        // A repair is never finished.
        InRepairs("refused-repairs", "is not repaired", static _ => []),
        // A repair drops the records that it was to bring back.
        InRepairs("emptied-repairs", "a consumer skips", Empty),
        // A repair takes records that are not those of its log.
        InRepairs("forged-repairs", "was before", Forge),
        // The scrubber reads the page cache instead of the device.
        new("blind-scrubber", "after a stop in order", new DiskLie { CachesUncachedReads = true }),
        // A node reports damage in healthy files.
        new("false-alarms", "reports damage, and has none", DiskLie.None) { HidesDamage = true },
    ];

    private static Lie InRepairs(string name, string finding, Func<byte[], byte[]> change) =>
        new(name, finding, DiskLie.None)
        {
            Messages = () => new(ApiKey.Fetch) { Answered = (request, response) => Change((FetchRequest)request, response, change) },
        };

    private static void Change(FetchRequest request, IResponse response, Func<byte[], byte[]> change)
    {
        if (request.ReplicaId != SpecialReplicaId.AnyReplica && request.ReplicaState.ReplicaId != SpecialReplicaId.AnyReplica)
            return;
        foreach (var partition in ((FetchResponse)response).Responses.SelectMany(static topic => topic.Partitions))
        {
            List<byte> changed = [];
            for (RecordBatchEnumerator batches = new(partition.Records.ToMemory().Span); batches.MoveNext(); )
                changed.AddRange(change(batches.CurrentBytes.ToArray()));
            partition.Records = new RecordBytes(changed.ToArray());
        }
    }

    private static byte[] Empty(byte[] batch)
    {
        byte[] header = batch[..RecordBatchLayout.HeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(RecordBatchLayout.Length), header.Length - RecordBatchLayout.LogOverhead);
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(RecordBatchLayout.Count), 0);
        RecordBatch.WriteCrc(header);
        return header;
    }

    // The lowest bit of the base timestamp.
    private static byte[] Forge(byte[] batch)
    {
        batch[RecordBatchLayout.MaxTimestamp - 1] ^= 1;
        RecordBatch.WriteCrc(batch);
        return batch;
    }
}
