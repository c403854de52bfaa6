using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Tests.Directories;

/// <summary>
/// Tests logs of topics with tiered storage, whose first segments are not on this disk. The log start in Apache Kafka's checkpoint is below
/// the first local segment.
/// </summary>
public sealed class TieredTopicTests
{
    private static readonly TopicPartition Tiered = new("tiered", 0);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_log_of_a_tiered_topic_is_left_as_it_is(bool clean)
    {
        SimulatedDisk disk = await KafkaDirectoryAsync(("remote.storage.enable", "true"));
        if (!clean)
            disk.DeleteFile("/data/.kafka_cleanshutdown");
        List<string> before = Content(disk);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            Assert.Equal([Tiered], store.Logs.UntouchedPartitions);
            Assert.Null(store.Logs.Find(Tiered));
            store.Logs.Start();
            Append(store["plain", 0], store);
            await store.Close();
        }

        Assert.Equal(before, Content(disk));
        foreach (
            string file in (string[])["recovery-point-offset-checkpoint", "log-start-offset-checkpoint", "replication-offset-checkpoint"]
        )
            Assert.Equal(OffsetIn(file), OffsetCheckpointFile.Read(disk, "/data", file)[Tiered]);
        // Apache Kafka has to recover the log if it was not closed cleanly.
        Assert.Equal(clean, disk.FileExists("/data/.kafka_cleanshutdown"));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 7)]
    [InlineData(false, 0)]
    [InlineData(false, 7)]
    public async Task Without_a_metadata_log_a_log_that_starts_before_its_first_segment_is_left_as_it_is(bool clean, long start)
    {
        SimulatedDisk disk = await KafkaDirectoryAsync(("remote.storage.enable", "true"));
        OffsetCheckpointFile.Write(disk, "/data", OffsetCheckpointFile.LogStart, [new(Tiered, start)]);
        disk.DeleteDirectory("/data/__cluster_metadata-0");
        if (!clean)
            disk.DeleteFile("/data/.kafka_cleanshutdown");
        List<string> before = Content(disk);
        await using (TestStore store = await TestStore.Open(disk, "/data", waitsForMetadata: true))
        {
            Assert.Equal([Tiered], store.Logs.UntouchedPartitions);
            Append(store["plain", 0], store);
            await store.Close();
        }

        Assert.Equal(before, Content(disk));
        Assert.Equal(start, OffsetCheckpointFile.Read(disk, "/data", OffsetCheckpointFile.LogStart)[Tiered]);
    }

    /// <summary>Retention has removed segments since the checkpoint was written.</summary>
    [Fact]
    public async Task After_a_crash_the_log_of_an_ordinary_topic_is_opened_although_its_checkpoint_is_before_its_first_segment()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync();
        disk.DeleteFile("/data/.kafka_cleanshutdown");
        await using TestStore store = await TestStore.Open(disk, "/data", waitsForMetadata: true);
        Assert.Empty(store.Logs.UntouchedPartitions);
        Assert.Equal(100, (long)store["tiered", 0].LogStartOffset);
    }

    [Fact]
    public async Task Without_a_metadata_log_a_log_whose_start_is_not_in_the_checkpoint_is_opened()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync();
        disk.DeleteFile("/data/log-start-offset-checkpoint");
        disk.DeleteDirectory("/data/__cluster_metadata-0");
        await using TestStore store = await TestStore.Open(disk, "/data", waitsForMetadata: true);
        Assert.Equal(100, (long)store["tiered", 0].LogStartOffset);
    }

    [Fact]
    public async Task A_topic_that_has_lost_its_tier_is_opened()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync(("remote.storage.enable", "true"), ("remote.storage.enable", "false"));
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.Empty(store.Logs.UntouchedPartitions);
        Assert.Equal(100, (long)store["tiered", 0].LogStartOffset);
    }

    [Fact]
    public async Task A_log_is_closed_and_opened_again_when_its_topic_gets_and_loses_a_tier()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync();
        await using TestStore store = await TestStore.Open(disk, "/data");
        store.Logs.LeaveUntouched(Tiered);
        Assert.Null(store.Logs.Find(Tiered));
        PartitionLog? log = store.Logs.OpenUntouched(Tiered, LogConfig.Default);
        Assert.Equal((100L, 101L), ((long)log!.LogStartOffset, (long)log.LogEndOffset));
        Assert.Same(log, store.Logs.Find(Tiered));
    }

    [Fact]
    public async Task A_log_that_cannot_be_opened_for_now_is_opened_later()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync();
        await using TestStore store = await TestStore.Open(disk, "/data");
        store.Logs.LeaveUntouched(Tiered);
        disk.Faults.Rule = static operation =>
            operation.Path.StartsWith("/data/tiered-0/", StringComparison.Ordinal) ? DiskFailure.Exhausted : null;
        Assert.Throws<DiskException>(() => store.Logs.OpenUntouched(Tiered, LogConfig.Default));
        disk.Faults.Clear();
        Assert.Equal(101L, (long)store.Logs.OpenUntouched(Tiered, LogConfig.Default)!.LogEndOffset);
    }

    /// <summary>A second flush would succeed without writing what the first one has lost.</summary>
    [Fact]
    public async Task A_failed_flush_while_a_log_is_opened_later_takes_its_directory_offline()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync(("remote.storage.enable", "true"));
        disk.DeleteFile("/data/.kafka_cleanshutdown");
        await using TestStore store = await TestStore.Open(disk, "/data");
        disk.Faults.FailFlush(pathContains: "tiered-0");
        Assert.ThrowsAny<IOException>(() => store.Logs.OpenUntouched(Tiered, LogConfig.Default));
        Assert.True(store.Logs.Directories[0].IsOffline);
        Assert.ThrowsAny<IOException>(() => store.Logs.OpenUntouched(Tiered, LogConfig.Default));
    }

    /// <summary>The node ended between the two renames of a move, and the topic got its tier before the next start.</summary>
    [Fact]
    public async Task The_complete_copy_of_an_interrupted_move_is_kept_as_the_log_of_a_tiered_topic()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync(("remote.storage.enable", "true"));
        string copy = $"/data/{FolderNames.Future(Tiered, 7)}";
        disk.Rename("/data/tiered-0", copy);
        MarkerFile.MoveComplete.WriteDurably(disk, copy);
        disk.DeleteFile("/data/.kafka_cleanshutdown");
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.Equal([Tiered], store.Logs.UntouchedPartitions);
        Assert.Equal(101L, (long)store.Logs.OpenUntouched(Tiered, LogConfig.Default)!.LogEndOffset);
    }

    [Fact]
    public async Task After_a_crash_the_log_of_a_tiered_topic_does_not_count_as_lost()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync(("remote.storage.enable", "true"));
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            await store.Logs.Runs.RegisteredAsync(5, new Uuid(1, 1));
            disk.PowerCut();
        }

        await using TestStore next = await TestStore.Open(disk, "/data");
        Assert.Equal(5, next.Logs.Runs.PreviousBrokerEpoch);
    }

    /// <summary>Apache Kafka has truncated the offsets that were damaged, and has crashed.</summary>
    [Fact]
    public async Task A_log_that_stays_closed_after_a_run_of_Apache_Kafka_is_adopted_by_a_later_start()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync(("remote.storage.enable", "true"));
        AtomicFile.Write(disk, "/data/tiered-0", DamageFile.Name, TextChecksum.Seal("tiered-0", "missing 101 105\n"));
        AtomicFile.Write(disk, "/data", OffsetCheckpointFile.HighWatermark, "0\n1\ntiered 0 105\n");
        disk.DeleteFile("/data/.kafka_cleanshutdown");
        await using (TestStore first = await TestStore.Open(disk, "/data"))
        {
            await first.Logs.Runs.RegisteredAsync(5, new Uuid(1, 1));
            disk.PowerCut();
        }

        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Logs.OpenUntouched(Tiered, LogConfig.Default)!;

        Assert.Equal((101, 0), (log.LogEndOffset.Value, log.Damage.Count));
        Assert.False(disk.FileExists("/data/tiered-0/moldau.foreign"));
    }

    [Fact]
    public async Task After_a_crash_a_log_that_waits_for_the_metadata_does_not_hide_a_loss()
    {
        SimulatedDisk disk = await KafkaDirectoryAsync();
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            await store.Logs.Runs.RegisteredAsync(5, new Uuid(1, 1));
            disk.PowerCut();
        }

        disk.DeleteDirectory("/data/__cluster_metadata-0");
        disk.Open("/data/tiered-0/00000000000000000100.log", FileOpen.CreateEmpty).Dispose();
        await using TestStore next = await TestStore.Open(disk, "/data", waitsForMetadata: true);
        Assert.Equal([Tiered], next.Logs.UntouchedPartitions);
        Assert.Equal(-1, next.Logs.Runs.PreviousBrokerEpoch);
    }

    /// <summary>The run after the failed flush ends before it has the metadata.</summary>
    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 2)]
    [InlineData(false, 3)]
    [InlineData(false, 4)]
    [InlineData(true, 1)]
    [InlineData(true, 2)]
    [InlineData(true, 3)]
    [InlineData(true, 4)]
    public async Task Data_of_a_failed_flush_is_written_again_in_a_log_that_stays_closed(bool isCopy, ulong seed)
    {
        SimulatedDisk disk = await FillAsync(new SimulatedDisk(seed), []);
        disk.DeleteDirectory("/data/__cluster_metadata-0");
        await using (TestStore failing = await TestStore.Open(disk, "/data"))
        {
            disk.Faults.FailFlush(pathContains: ".log");
            Append(failing["tiered", 0], failing);
            Assert.True(failing.Logs.Directories[0].IsOffline);
        }

        var directory = new Uuid(7, 7);
        new MetaProperties("cluster", (BrokerId)1, directory).Write(disk, "/data");
        if (isCopy)
            disk.Rename("/data/tiered-0", $"/data/{FolderNames.Future(Tiered, 7)}");
        await using (TestStore waiting = await TestStore.Open(disk, "/data", waitsForMetadata: true))
        {
            Assert.Null(waiting.Logs.Find(Tiered));
            await waiting.Close();
        }

        await using (TestStore again = await TestStore.Open(disk, "/data", waitsForMetadata: true))
        {
            again.Logs.Moves.SettleAbandonedCopies(_ => directory);
            Assert.Equal(102, again.Logs.OpenUntouched(Tiered, LogConfig.Default)!.FlushedOffset.Value);
        }

        disk.PowerCut();
        await using TestStore last = await TestStore.Open(disk, "/data");
        Assert.Equal(102, last["tiered", 0].LogEndOffset.Value);
    }

    private static long OffsetIn(string file) => file == "log-start-offset-checkpoint" ? 7 : 101;

    private static Task<SimulatedDisk> KafkaDirectoryAsync(params (string Key, string Value)[] settings) =>
        FillAsync(new SimulatedDisk(1), settings);

    // A metadata log with the topic, and the topic's log, which begins at offset 100.
    private static async Task<SimulatedDisk> FillAsync(SimulatedDisk disk, (string Key, string Value)[] settings)
    {
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            PartitionLog metadata = store.Logs.Create(new TopicPartition("__cluster_metadata", 0), new Uuid(0, 1), LogConfig.Metadata);
            List<IMessage> records = [new TopicRecord { Name = Tiered.Topic, TopicId = new Uuid(1, 6) }];
            foreach ((string key, string value) in settings)
                records.Add(
                    new ConfigRecord
                    {
                        ResourceType = 2,
                        ResourceName = Tiered.Topic,
                        Name = key,
                        Value = value,
                    }
                );
            for (int i = 0; i < records.Count; i++)
                Assert.Equal(ErrorCode.None, metadata.AppendAsFollower(Batch(i, records[i])).Error);
            store.Create("plain");
            PartitionLog tiered = store.Create(Tiered.Topic);
            Assert.Equal(ErrorCode.None, tiered.TruncateFullyAndStartAt((Offset)100));
            Append(tiered, store);
            tiered.SetHighWatermark((Offset)101);
            await store.Close();
        }

        OffsetCheckpointFile.Write(disk, "/data", OffsetCheckpointFile.LogStart, [new(Tiered, 7L)]);
        return disk;
    }

    private static byte[] Batch(long offset, IMessage record)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = (Offset)offset, LeaderEpoch = (LeaderEpoch)1 });
        using var writer = new WireWriter();
        RecordFraming.WriteMetadata(writer, record, 0);
        builder.Append(1, NullableBytes.Null, writer.ToArray());
        return builder.BuildArray();
    }

    private static void Append(PartitionLog log, TestStore store)
    {
        byte[] batch = TestBatch.Of(store.Time.GetUtcNow().ToUnixTimeMilliseconds(), "a");
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(batch, new AppendContext(new LeaderEpoch(0), AppendOrigin.Client, 9)).Error);
    }

    private static List<string> Content(SimulatedDisk disk) =>
        [
            .. disk.ListFiles("/data/tiered-0")
                .Select(name => $"{name} {disk.FileLength($"/data/tiered-0/{name}")} {disk.LastModified($"/data/tiered-0/{name}"):O}"),
        ];
}
