using Moldau.Protocol;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage.Directories;
using Moldau.Storage.Tests.Crash;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>
/// Records a workload that gives the bytes of segments other meanings: truncations, logs that are created again with the same topic id, and
/// moves there and back. All batches have one size, so that an outdated entry of the journal would be a valid batch with an old value.
/// </summary>
/// <param name="seed">The seed.</param>
/// <param name="journalBytes">The size of the ring.</param>
/// <param name="padding">The characters that are added to each value. Thousands of them make frames that are compressed.</param>
internal sealed class JournalWorkload(ulong seed, int journalBytes, int padding = 0)
{
    public const string Directories = "/one,/two";

    public static readonly LogConfig Config = new()
    {
        SegmentBytes = 1500,
        IndexIntervalBytes = 150,
        RetentionMs = -1,
    };

    private readonly LogConfig config = Config with { SegmentBytes = Config.SegmentBytes + 8 * padding };
    private readonly SeededRandom random = new(seed);
    private readonly SimulatedDisk disk = new(seed);
    private readonly Dictionary<string, Expected> logs = [];
    private TestStore store = null!;

    /// <summary>Gets the folder for the journals; null keeps them in their directories.</summary>
    public string? JournalDirectory { get; init; }

    /// <summary>Runs the workload, and returns an image before each operation that changes the disk.</summary>
    public async Task<List<CrashImage>> RunAsync(int steps)
    {
        List<CrashImage> images = [];
        if (JournalDirectory is not null)
        {
            StoreOpening.CreateFolder(disk, JournalDirectory);
            disk.Format(Directories);
        }

        store = await TestStore.Open(
            disk,
            Directories,
            config,
            journalBytes: journalBytes,
            seed: seed + 1,
            journalDirectory: JournalDirectory
        );
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind != DiskOperationKind.Read)
                images.Add(new CrashImage(operation.Number, disk.Clone((ulong)operation.Number), Promises()));
        };
        for (int step = 0; step < steps; step++)
            Step(random.Pick(["a", "b"]), step);
        await store.Close();
        return images;
    }

    private void Step(string name, int step)
    {
        if (!logs.TryGetValue(name, out Expected? expected))
        {
            logs[name] = new Expected(store.Create(name, config));
            return;
        }

        PartitionLog log = expected.Log;
        switch (random.Below(24))
        {
            case 0:
                log.Directory.Checkpoints.WriteRecoveryPoints();
                break;
            case 1 or 2:
                // Until it has returned, the removed records may or may not be there.
                long to = expected.Acknowledged = Math.Max(0, log.LogEndOffset - random.Below(4));
                log.TruncateTo((Offset)to);
                expected.Values.RemoveRange((int)to, expected.Values.Count - (int)to);
                break;
            case 3:
                logs.Remove(name);
                store.Logs.Delete(log.Partition);
                break;
            case 4 or 5:
                LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories.First(directory => directory != log.Directory));
                while (move.Outcome == MoveOutcome.Copied)
                    move.Step(4000);
                break;
            default:
                expected.Values.Add($"{name}{step:D5}{Padding(step)}");
                Assert.Equal(
                    ErrorCode.None,
                    log.AppendAsLeader(TestBatch.Of(step, expected.Values[^1]), new AppendContext((LeaderEpoch)1)).Error
                );
                expected.Acknowledged = log.FlushedOffset;
                Assert.Equal(expected.Values.Count, expected.Acknowledged);
                break;
        }
    }

    // Half of it repeats.
    private string Padding(int step)
    {
        var digits = new Random(step);
        return string.Concat(Enumerable.Range(0, padding / 16).Select(_ => $"\"field\":{digits.Next():X8}"));
    }

    // A deleted log may return until its successor has acknowledged something.
    private LogPromise[] Promises() =>
        [
            .. logs.Where(static log => log.Value.Acknowledged > 0)
                .Select(static log => new LogPromise(log.Key, [.. log.Value.Values], log.Value.Acknowledged, Start: 0)),
        ];

    private sealed record Expected(PartitionLog Log)
    {
        public List<string> Values { get; } = [];

        public long Acknowledged { get; set; }
    }
}
