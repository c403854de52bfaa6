using Moldau.Fuzz.Inputs;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage;
using Moldau.Storage.Tiers;

namespace Moldau.Fuzz.Targets;

/// <summary>
/// A log directory with corrupt files. The directory must open, unless the topic of a folder cannot be determined. Everything before the
/// first changed byte of the log must be read unchanged, whatever happened to the other files, and the log must accept appends.
/// </summary>
internal sealed class StoreTarget(bool clean) : FuzzTarget
{
    private const int ReadsMax = 50;

    private readonly Lazy<SampleStore> sample = new(() => SampleStore.Written(clean));

    public override string Name => clean ? "store-stopped" : "store-crashed";

    public override int ExecutionsInCi => 250;

    public override void Execute(SeededRandom random)
    {
        SimulatedDisk disk = sample.Value.Disk.Clone(random.Next());
        List<DamagedFile> damage = FileDamage.Do(disk, SampleStore.Folder, random);
        try
        {
            Open(disk, damage);
        }
        catch (Exception escaped)
        {
            throw new FuzzFindingException($"{string.Join(", ", damage)}: {escaped}");
        }
    }

    private void Open(SimulatedDisk disk, List<DamagedFile> damage)
    {
        LogStore store = SampleStore.Open(disk);
        if (store.Find(SampleStore.Partition) is { } log)
        {
            Verify(log, damage);
            Use(log);
        }

        SampleStore.Finished(SampleStore.Close(store, clean: true));
    }

    private void Verify(PartitionLog log, List<DamagedFile> damage)
    {
        // A corrupt start offset can legitimately mean that records were deleted.
        if (damage.Exists(file => file.Path.EndsWith("log-start-offset-checkpoint", StringComparison.Ordinal)))
            return;
        List<byte[]> read = SampleStore.Read(log, log.LogEndOffset);
        int kept = 0;
        while (kept < read.Count && kept < sample.Value.Batches.Count && read[kept].AsSpan().SequenceEqual(sample.Value.Batches[kept]))
            kept++;
        int expected = BatchesBefore(damage);
        if (kept < expected)
            throw new FuzzFindingException(
                $"{kept} batches are left of the {expected} before the first changed byte; the log ends at {log.LogEndOffset}, and a read there returns {log.Read((Offset)(kept == 0 ? 0 : new RecordBatchHeader(read[kept - 1]).LastOffset.Value + 1), 1, log.LogEndOffset, true).Error}"
            );
    }

    private int BatchesBefore(List<DamagedFile> damage)
    {
        long firstSegment = long.MaxValue,
            position = 0;
        foreach ((string path, int at) in damage)
        {
            if (!path.EndsWith(".log", StringComparison.Ordinal))
                continue;
            long segment = long.Parse(Path.GetFileNameWithoutExtension(path), System.Globalization.CultureInfo.InvariantCulture);
            if (segment < firstSegment)
                (firstSegment, position) = (segment, at);
        }

        int expected = 0;
        long end = 0;
        foreach (byte[] batch in sample.Value.Batches)
        {
            long first = new RecordBatchHeader(batch).BaseOffset.Value;
            if (first >= firstSegment && (end += batch.Length) > position)
                break;
            expected++;
        }

        return expected;
    }

    // Searches and reads may return errors but must not throw, and a log that has opened must accept appends.
    private static void Use(PartitionLog log)
    {
        long end = log.LogEndOffset;
        foreach (long time in new[] { 0, SampleBatches.TimeMs, SampleBatches.TimeMs + 50, long.MaxValue })
            log.OffsetForTimestamp(time, out _);
        log.OffsetOfMaxTimestamp();
        new LocalPart(log).AbortedFrom(log.LogStartOffset, log.LogEndOffset, out _);
        // A corrupt offset, which no checksum covers, may have moved the log end far away.
        long step = Math.Max(7, (end - log.LogStartOffset.Value) / ReadsMax);
        for (long offset = log.LogStartOffset.Value; offset <= end; offset += step)
        {
            LogReadResult read = log.Read((Offset)offset, 500, (Offset)end, atLeastOneBatch: true);
            if (read.Records.Region is { } region)
                region.File.Release();
        }

        if (end >= long.MaxValue - 100)
            return;
        AppendResult appended = log.AppendAsLeader(
            SampleBatches.Of(CompressionType.None, 1, 5),
            new AppendContext(LeaderEpoch.None == log.LatestEpoch ? (LeaderEpoch)2 : log.LatestEpoch)
        );
        if (appended.Error == ErrorCode.KafkaStorageError && log.Directory.IsOffline)
            throw new FuzzFindingException($"appending takes the directory offline: {log.Directory.Failure}");
        if (appended.Error == ErrorCode.None && appended.BaseOffset.Value != end)
            throw new FuzzFindingException($"appended at {appended.BaseOffset}, but the log ended at {end}");
        if (appended.Error != ErrorCode.None)
            throw new FuzzFindingException($"not appended: {appended.Error} {appended.Reason}");
    }
}
