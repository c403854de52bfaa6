using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Simulation;

namespace Moldau.Storage.Tests.Cleaning;

/// <summary>Represents a written record, and the offset of the marker that aborted its transaction. Markers have no key.</summary>
internal sealed record WrittenRecord(string? Key, string? Value, long WrittenMs, long Producer, int Sequence, int AbortedAt = int.MaxValue);

/// <summary>Writes keyed records in several codecs as plain, idempotent and transactional producers do, and remembers them.</summary>
internal sealed class KeyedWriter(SeededRandom random, bool tombstones = true)
{
    private static readonly string[] Keys = ["a", "b", "c", "d", "e", "f", "g"];
    private readonly List<WrittenRecord> written = [];
    private readonly Dictionary<long, (int Sequence, List<int>? Open)> producers = [];

    /// <summary>Gets the written records by offset.</summary>
    public WrittenRecord[] Written => [.. written];

    /// <summary>Appends a batch or the marker of a transaction. Writes nothing to a log whose directory has failed.</summary>
    public void Append(PartitionLog log, long nowMs)
    {
        long id = random.Below(4) - 1;
        (int sequence, List<int>? open) = producers.GetValueOrDefault(id);
        if (id > 0 && open is not null && random.Chance(400))
        {
            End(log, id, sequence, open, nowMs);
            return;
        }

        int count = random.Below(4) + 1;
        WrittenRecord[] records = [.. Enumerable.Range(0, count).Select(i => Record(i, nowMs, id, sequence))];
        var options = new RecordBatchOptions { Compression = (CompressionType)random.Below(5) };
        if (id >= 0)
            options = options with { ProducerId = (ProducerId)id, ProducerEpoch = 0, BaseSequence = sequence, IsTransactional = id > 0 };
        int first = written.Count;
        byte[] batch = TestBatch.Keyed(options, nowMs, [.. records.Select(static record => (record.Key, record.Value))]);
        if (!Write(log, batch, records, AppendOrigin.Client))
            return;
        if (id > 0)
            (open ??= []).AddRange(Enumerable.Range(first, count));
        if (id >= 0)
            producers[id] = (sequence + count, open);
    }

    private WrittenRecord Record(int i, long nowMs, long id, int sequence)
    {
        string key = random.Pick(Keys);
        bool isTombstone = random.Chance(250) && tombstones;
        return new WrittenRecord(
            key,
            isTombstone ? null : $"{written.Count + i}{new string('.', random.Below(120))}",
            nowMs,
            id,
            id < 0 ? -1 : sequence + i
        );
    }

    private void End(PartitionLog log, long id, int sequence, List<int> open, long nowMs)
    {
        bool commit = random.Chance(500);
        byte[] marker = TestBatch.Marker(id, 0, commit, timestampMs: nowMs);
        foreach (int at in open.Where(_ => !commit))
            written[at] = written[at] with { AbortedAt = written.Count };
        if (Write(log, marker, [new WrittenRecord(null, null, nowMs, id, -1)], AppendOrigin.Coordinator))
            producers[id] = (sequence, null);
        else if (!log.Directory.IsOffline)
            open.ForEach(at => written[at] = written[at] with { AbortedAt = int.MaxValue });
    }

    private bool Write(PartitionLog log, byte[] batch, WrittenRecord[] records, AppendOrigin origin)
    {
        // Added before the write, since a power cut during it may leave the complete batch.
        written.AddRange(records);
        AppendResult result = log.AppendAsLeader(batch, new AppendContext((LeaderEpoch)1, origin));
        if (result.Error == ErrorCode.None)
            return true;
        Assert.Equal(ErrorCode.KafkaStorageError, result.Error);
        // Without space nothing was appended, and the log stays in use.
        if (!log.Directory.IsOffline)
            written.RemoveRange(written.Count - records.Length, records.Length);
        return false;
    }
}
