using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;

namespace Moldau.Storage.Tests.Crash;

/// <summary>The first append to one log has the others prepared for theirs.</summary>
public sealed class EarlyFlushTests
{
    private const int Partitions = 6,
        Epoch = 3,
        JournalBytes = 1 << 20;
    private static readonly Uuid Id = new(7, 7);

    private readonly SimulatedDisk disk = new(1);

    [Fact]
    public async Task A_failed_flush_of_another_log_takes_the_directory_offline()
    {
        await using TestStore store = await LeadAsync(isKilled: false);
        disk.Faults.FailFlush(pathContains: "/t-4/");
        Assert.Equal(ErrorCode.KafkaStorageError, Append(store["t", 0]));
        Assert.Single(store.Failures);
    }

    [Fact]
    public async Task Without_descriptors_a_log_is_left_to_its_own_append()
    {
        await using TestStore store = await LeadAsync(isKilled: false);
        disk.Faults.Opening = static path =>
            path.EndsWith("/t-4/partition.metadata", StringComparison.Ordinal) ? DiskFailure.Exhausted : null;
        Assert.Equal(ErrorCode.None, Append(store["t", 0]));
        Assert.True(store["t", 4].IsFirstAppendSlow);

        disk.Faults.Clear();
        Assert.Equal((ErrorCode.None, 1), (Append(store["t", 4]), store["t", 4].FlushedOffset.Value));
        Assert.Empty(store.Failures);
    }

    [Fact]
    public async Task A_log_that_is_deleted_meanwhile_is_no_failure()
    {
        await using TestStore store = await LeadAsync(isKilled: false);
        disk.BeforeOperation += operation =>
        {
            if (operation is { Kind: DiskOperationKind.Flush, Path: "/data/t-2/partition.metadata" })
                Array.ForEach([2, 3], number => store.Logs.Delete(new TopicPartition("t", number)));
        };
        Assert.Equal(ErrorCode.None, Append(store["t", 0]));
        Assert.Empty(store.Failures);
        Assert.False(store["t", Partitions - 1].IsFirstAppendSlow);
    }

    // The topic id, the epochs and the folder; after a kill also the segment.
    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 4)]
    public async Task Each_log_takes_few_flushes_and_its_first_append_only_that_of_the_journal(bool isKilled, int flushes)
    {
        await using TestStore store = await LeadAsync(isKilled);
        List<string> flushed = RecordFlushes();
        Append(store["t", 0]);
        Assert.Equal(flushes, flushed.Count(static path => path.StartsWith("/data/t-5", StringComparison.Ordinal)));

        flushed.Clear();
        Assert.False(store["t", 5].IsFirstAppendSlow);
        Append(store["t", 5]);
        Assert.Equal(["/data/moldau.journal-0"], flushed);
    }

    [Fact]
    public async Task After_a_clean_restart_a_new_epoch_flushes_only_the_folder_of_its_log()
    {
        TestStore before = await LeadAsync(isKilled: false);
        Append(before["t", 0]);
        await before.Close();

        await using TestStore store = await TestStore.Open(disk, "/data", journalBytes: JournalBytes);
        List<string> flushed = RecordFlushes();
        store["t", 0].AppendAsLeader(TestBatch.Sized(200), new AppendContext((LeaderEpoch)(Epoch + 1)));
        Assert.Equal(["/data/t-0"], flushed.Where(static path => path.StartsWith("/data/t-", StringComparison.Ordinal)));
        Assert.Equal(store["t", 0].LogEndOffset, store["t", 0].FlushedOffset);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(Limits.EarlyFlushLogsMax, true)]
    public async Task The_logs_of_other_topics_are_prepared_only_if_they_are_few(int others, bool areSlow)
    {
        await using TestStore store = await LeadAsync(isKilled: false);
        PartitionLog[] logs = Create(store, "other", others);
        Append(store["t", 0]);
        Assert.False(store["t", Partitions - 1].IsFirstAppendSlow);
        Assert.All(logs, log => Assert.Equal(areSlow, log.IsFirstAppendSlow));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_power_cut_at_any_moment_acknowledged_records_are_there_with_topic_id_and_epoch(bool isKilled)
    {
        await using TestStore store = await LeadAsync(isKilled);
        List<(SimulatedDisk Disk, long[] Acknowledged)> images = [];
        void TakeImage() => images.Add((disk.Clone(1), [.. store.Logs.Logs.Select(static log => log.FlushedOffset.Value)]));
        disk.BeforeOperation += _ => TakeImage();
        foreach (PartitionLog log in store.Logs.Logs)
            Append(log);
        TakeImage();

        for (int i = 0; i < 3 * images.Count; i++)
        {
            SimulatedDisk image = images[i / 3].Disk.Clone((ulong)i);
            image.PowerCut();
            await AssertKeepsAsync(image, images[i / 3].Acknowledged, firstOffset: isKilled ? 1 : 0);
        }
    }

    private static async Task AssertKeepsAsync(SimulatedDisk image, long[] acknowledged, long firstOffset)
    {
        await using TestStore store = await TestStore.Open(image, "/data");
        Assert.Equal((0, false, 0), (store.Failures.Count, store.Logs.Runs.FirstLoss.HasValue, store.Logs.Directories[0].DamagedFiles));
        for (int number = 0; number < Partitions; number++)
        {
            PartitionLog? log = store.Logs.Find(new TopicPartition("t", number));
            Assert.InRange(log?.LogEndOffset.Value ?? 0, acknowledged[number], firstOffset + 1);
            if (log?.LogEndOffset.Value > firstOffset)
                Assert.Equal(
                    (Id, Epoch),
                    (PartitionMetadataFile.Read(image, log.FolderPath), log.EpochForOffset((Offset)firstOffset).Value)
                );
        }
    }

    private static ErrorCode Append(PartitionLog log, int epoch = Epoch) =>
        log.AppendAsLeader(TestBatch.Sized(200), new AppendContext((LeaderEpoch)epoch)).Error;

    private static PartitionLog[] Create(TestStore store, string topic, int count) =>
        [.. Enumerable.Range(0, count).Select(number => store.Logs.Create(new TopicPartition(topic, number), Id, LogConfig.Default))];

    // Returns a store that leads new logs, or idle ones with a record each that a killed process has left.
    private async Task<TestStore> LeadAsync(bool isKilled)
    {
        TestStore store = await TestStore.Open(disk, "/data", journalBytes: JournalBytes);
        PartitionLog[] logs = Create(store, "t", Partitions);
        if (isKilled)
        {
            Array.ForEach(logs, static log => Append(log, Epoch - 1));
            logs[0].Directory.Checkpoints.WriteAll();
            disk.Kill();
            store = await TestStore.Open(disk, "/data", journalBytes: JournalBytes, seed: 2);
        }

        foreach (PartitionLog log in store.Logs.Logs)
        {
            Assert.True(log.IsFirstAppendSlow);
            log.AssignEpoch((LeaderEpoch)Epoch);
        }

        store.Logs.Directories[0].EarlyFlushes.Start();
        return store;
    }

    private List<string> RecordFlushes()
    {
        List<string> flushed = [];
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind is DiskOperationKind.Flush or DiskOperationKind.FlushDirectory)
                flushed.Add(operation.Path);
        };
        return flushed;
    }
}
