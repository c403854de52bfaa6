using Moldau.Protocol;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage.Cleaning;
using Moldau.Storage.Directories;
using Moldau.Storage.Tests.Cleaning;

namespace Moldau.Storage.Tests.Lives;

/// <summary>Contains the disk before an operation, and what was acknowledged at that moment.</summary>
internal sealed record LifeImage(DiskOperation Operation, SimulatedDisk Disk, LifePromise[] Promises);

/// <summary>
/// Runs a workload with all operations of a store: plain, idempotent and transactional appends to logs that are kept, compacted, truncated
/// at their start, or deleted and recreated, in two directories between which they are moved; with rolls, snapshots, checkpoints, deletions
/// and restarts. Every step is reproducible, so that it can be interrupted at each of its disk operations.
/// </summary>
internal sealed class StoreLife(ulong seed, DiskLie? lie = null, bool isWindows = false, int journalBytes = 0)
{
    public const string Directories = "/one,/two";

    private static readonly LogConfig Small = new()
    {
        SegmentBytes = 1500,
        IndexIntervalBytes = 150,
        RetentionMs = -1,
        FileDeleteDelayMs = 0,
    };
    private readonly SeededRandom random = new(seed);
    private readonly LifeTopic[] topics = Topics(new SeededRandom(seed * 31));
    private readonly SortedSet<string> seen = new(StringComparer.Ordinal);
    private DateTimeOffset now = TestStore.Epoch;
    private TestStore? store;
    private LogMove? move;

    public SimulatedDisk Disk { get; } =
        new(seed)
        {
            Lie = lie ?? DiskLie.None,
            HoldsOpenFiles = isWindows,
            HoldsOpenFolders = isWindows,
        };

    public List<LifeImage> Images { get; } = [];

    /// <summary>Gets the kinds of operations that were run.</summary>
    public IReadOnlyCollection<string> Seen => seen;

    /// <summary>Gets the failed directories and their causes.</summary>
    public Dictionary<string, Exception> Failures { get; } = [];

    /// <summary>Gets or sets what is done with the store after each step.</summary>
    public Action<LogStore>? Stepped { get; set; }

    /// <summary>Gets or sets what is done before the store closes.</summary>
    public Action? Closing { get; set; }

    /// <summary>Whether the store is open, and neither opening nor closing.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>Returns the configuration of a topic.</summary>
    public static LogConfig ConfigOf(TopicPartition partition) =>
        Topics(new SeededRandom(0)).First(topic => topic.Partition == partition).Config;

    /// <summary>
    /// Runs the workload until it ends or the disk fails, optionally with an image before each operation that changes the disk.
    /// </summary>
    public async Task RunAsync(int steps, bool images)
    {
        if (images)
        {
            Disk.BeforeOperation += operation =>
            {
                if (operation.Kind != DiskOperationKind.Read)
                    Images.Add(new LifeImage(operation, Disk.Clone((ulong)operation.Number), Promises()));
            };
        }

        try
        {
            await OpenAsync();
            for (int step = 0; step < steps; step++)
            {
                await StepAsync(step);
                Stepped?.Invoke(store!.Logs);
            }

            move?.Cancel();
            await CloseAsync();
        }
        catch (IOException) when (!images)
        {
            // No directory is online.
            NoteFailures();
        }
    }

    public LifePromise[] Promises() =>
        [.. topics.Where(static topic => topic.Exists).Select(topic => topic.Promise(store, now.ToUnixTimeMilliseconds()))];

    private static LifeTopic[] Topics(SeededRandom random) =>
        [
            new("kept", Small, random),
            new("trimmed", Small with { RetentionBytes = 2000 }, random),
            new("table", CleaningWorkload.Config, random),
            new("fleeting", Small, random),
        ];

    private async Task OpenAsync()
    {
        store = await TestStore.Open(Disk, Directories, Small, now: now, configOf: ConfigOf, journalBytes: journalBytes);
        IsOpen = true;
    }

    private async Task CloseAsync()
    {
        Closing?.Invoke();
        now = store!.Time.GetUtcNow();
        Promises();
        NoteFailures();
        move = null;
        IsOpen = false;
        await store.Close();
    }

    private void NoteFailures()
    {
        foreach (LogDirectory directory in store?.Logs.Directories ?? [])
            if (directory.Failure is { } failure)
                Failures[directory.Path] = failure;
    }

    private async Task StepAsync(int step)
    {
        // The compacted log is used more often, since cleaning needs many records.
        LifeTopic topic = random.Chance(300) ? topics[2] : random.Pick(topics);
        int kind = random.Below(24);
        NoteFailures();
        PartitionLog? log = store!.Logs.Find(topic.Partition);
        if (move is { Outcome: MoveOutcome.Copied })
            move.Step(400);
        if (log is null)
        {
            // A missing log may be in a failed directory.
            if (store.Logs.Directories.Any(static directory => directory.IsOffline))
                return;
            seen.Add("create");
            topic.Create(store);
        }
        else if (kind < 11 && !log.Directory.IsOffline)
        {
            topic.Append(log, now.ToUnixTimeMilliseconds());
        }
        else
        {
            await MaintainAsync(topic, log, kind, step);
        }
    }

    private async Task MaintainAsync(LifeTopic topic, PartitionLog log, int kind, int step)
    {
        switch (kind)
        {
            case 11:
                Did("checkpoint", directory => directory.Checkpoints.WriteRecoveryPoints());
                break;
            case 13 when topic.Config.RetentionBytes > 0 && !log.Directory.IsOffline:
                Commit(log);
                topic.DeleteRecords(log);
                seen.Add("delete records");
                break;
            case 14:
                foreach (PartitionLog each in store!.Logs.Logs.Where(static each => !each.Directory.IsOffline))
                {
                    Commit(each);
                    if (each.DeleteOldSegments() > 0)
                        seen.Add("retention");
                }

                break;
            case 15 when step % 2 == 0 && Failures.Count == 0:
                await CloseAsync();
                await OpenAsync();
                seen.Add("restart");
                break;
            case 16 when topic.Partition.Topic == "fleeting":
                topic.Delete(store!);
                seen.Add("delete");
                break;
            case 17 when !log.Directory.IsOffline && move is not { Outcome: MoveOutcome.Copied }:
                BeginMove(log);
                break;
            case 18:
                now += TimeSpan.FromSeconds(15);
                store!.Time.Advance(TimeSpan.FromSeconds(15));
                Did("remove", directory => directory.Deletions.Run(directory.UptimeMs));
                break;
            case 12 or 19 or 20 when !log.Directory.IsOffline:
                log.Roll();
                log.RequestFlush();
                seen.Add("roll");
                break;
            case > 20:
                foreach (PartitionLog each in store!.Logs.Logs)
                    Commit(each);
                if (
                    await store.Clean(random.Chance(300) ? new CleanerOptions { DedupeBufferBytes = 24 * 6, IoBufferBytes = 300 } : null)
                    > 0
                )
                    seen.Add("clean");
                break;
        }
    }

    private void BeginMove(PartitionLog log)
    {
        LogDirectory target = store!.Logs.Directories.First(directory => directory != log.Directory);
        if (target.IsOffline)
            return;
        move = store.Logs.Moves.Begin(log, target);
        seen.Add("move");
    }

    private void Did(string what, Action<LogDirectory> work)
    {
        seen.Add(what);
        foreach (LogDirectory directory in store!.Logs.Directories.Where(static directory => !directory.IsOffline))
        {
            try
            {
                work(directory);
            }
            catch (IOException broken)
            {
                // As the housekeeping loop does.
                if (!directory.StaysOnlineAfter(broken))
                    directory.Fail(broken);
            }
        }
    }

    private static void Commit(PartitionLog log)
    {
        if (!log.Directory.IsOffline)
            log.SetHighWatermark(log.FlushedOffset);
    }
}
