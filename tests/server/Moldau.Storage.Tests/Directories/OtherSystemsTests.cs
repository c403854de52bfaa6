using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Directories;

/// <summary>
/// Tests volumes that ignore case in names (macOS, Windows), and systems that forbid some names and do not rename a folder with an open
/// file (Windows).
/// </summary>
public sealed class OtherSystemsTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);

    [Theory]
    [InlineData("Orders")]
    [InlineData("ORDERS")]
    public async Task A_folder_of_another_topic_is_never_opened_for_a_new_log(string name)
    {
        var disk = new SimulatedDisk(1) { IgnoresCase = true };
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            PartitionLog orders = store.Create("orders");
            orders.AppendAsLeader(TestBatch.Of(5, "kept"), Client);
            Assert.True(store.Logs.IgnoresCase);
            FolderTakenException taken = Assert.Throws<FolderTakenException>(() =>
                store.Logs.Create(new TopicPartition(name, 0), new Uuid(2, 2), LogConfig.Default)
            );
            Assert.Contains($"{name}-0", taken.Message, StringComparison.Ordinal);
            Assert.Empty(store.Failures);
            Assert.Equal(1, orders.AppendAsLeader(TestBatch.Of(5, "also kept"), Client).BaseOffset.Value);
        }

        disk.Kill();
        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal("orders-0", Assert.Single(again.Logs.Logs).ToString());
        Assert.Equal(
            ["kept", "also kept"],
            LogReading.Consume(again["orders", 0], (Offset)2).Select(static record => System.Text.Encoding.UTF8.GetString(record.Value!))
        );
    }

    [Fact]
    public async Task Names_that_differ_in_case_are_two_logs_on_a_case_sensitive_volume()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        store.Create("orders");
        store.Create("Orders");
        Assert.False(store.Logs.IgnoresCase);
        Assert.Equal(["Orders-0", "orders-0"], disk.ListDirectories("/data"));
    }

    [Theory]
    [InlineData("aux.events")]
    [InlineData("NUL.")]
    [InlineData("com1.a.b")]
    public async Task A_log_whose_folder_would_be_a_device_is_refused_and_the_directory_stays_online(string name)
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1) { HasWindowsNames = true }, "/data");
        Assert.Contains("device", Assert.Throws<IOException>(() => store.Create(name)).Message, StringComparison.Ordinal);
        Assert.Empty(store.Failures);
        store.Create("orders");
    }

    [Theory]
    [InlineData("con")]
    [InlineData("nul")]
    [InlineData("orders.")]
    [InlineData("com.acme.orders")]
    public async Task A_log_is_moved_reopened_and_deleted_with_names_that_Windows_allows(string name)
    {
        var disk = new SimulatedDisk(1)
        {
            HasWindowsNames = true,
            HoldsOpenFolders = true,
            IgnoresCase = true,
        };
        await using (TestStore store = await TestStore.Open(disk, "/one,/two"))
        {
            PartitionLog log = store.Create(name);
            log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
            LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories.First(directory => directory != log.Directory));
            for (int step = 0; step < 10 && move.Outcome == MoveOutcome.Copied; step++)
                move.Step(1000);
            Assert.Equal(MoveOutcome.Moved, move.Outcome);
            await store.Close();
            Assert.Empty(store.Failures);
        }

        await using TestStore again = await TestStore.Open(disk, "/one,/two");
        Assert.Equal(1, again[name, 0].LogEndOffset.Value);
        Assert.True(again.Logs.Delete(new TopicPartition(name, 0)));
        Assert.Empty(again.Failures);
    }

    [Fact]
    public async Task A_topic_is_recreated_where_folders_with_open_files_cannot_be_renamed()
    {
        var disk = new SimulatedDisk(1) { HoldsOpenFolders = true, IgnoresCase = true };
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
        Assert.True(store.Logs.Delete(log.Partition));
        Assert.Empty(store.Failures);
        Assert.Equal(0, store.Logs.Create(log.Partition, new Uuid(7, 7), LogConfig.Default).LogEndOffset.Value);
    }

    [Fact]
    public async Task A_log_in_use_is_deleted_and_recreated_where_folders_with_open_files_cannot_be_renamed()
    {
        var disk = new SimulatedDisk(1) { HoldsOpenFolders = true };
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t", new LogConfig { FileDeleteDelayMs = 1000 });
        log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
        log.SetHighWatermark(log.LogEndOffset);
        LogReadResult read = log.Read(Offset.Zero, 1000, log.LogEndOffset, atLeastOneBatch: true);
        Assert.True(store.Logs.Delete(log.Partition));
        Assert.Empty(store.Failures);
        Assert.False(log.Directory.ReclaimSpace());
        Assert.Equal(0, store.Logs.Create(log.Partition, new Uuid(7, 7), LogConfig.Default).LogEndOffset.Value);
        Assert.Equal(read.SizeInBytes, LogReading.Bytes(read).Length);
        Assert.True(log.Directory.ReclaimSpace());
        Assert.Equal(["t-0"], disk.ListDirectories("/data"));
    }

    [Fact]
    public async Task A_folder_that_another_program_held_is_deleted_before_a_new_log_gets_it()
    {
        var disk = new SimulatedDisk(1) { HoldsOpenFolders = true, HoldsOpenFiles = true };
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        using (disk.Open("/data/t-0/00000000000000000000.log", FileOpen.Read))
        {
            Assert.True(store.Logs.Delete(log.Partition));
            Assert.False(log.Directory.ReclaimSpace());
            Assert.Throws<FolderTakenException>(() => store.Create("t"));
        }

        Assert.True(log.Directory.ReclaimSpace());
        store.Create("t");
        Assert.Empty(store.Failures);
    }

    [Fact]
    public async Task Only_records_that_were_just_written_are_read_without_a_thread_for_the_disk_on_Windows()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1) { HoldsOpenFiles = true }, "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Of(5, "old"), Client);
        Assert.NotEmpty(LogReading.Bytes(Read(mayWait: false)));
        store.Time.Advance(TimeSpan.FromMilliseconds(Limits.RecentMs));
        Assert.True(Read(mayWait: false).NeedsDisk);

        FileRegion old = Read(mayWait: true).Records.Region!.Value;
        log.AppendAsLeader(TestBatch.Of(5, "new"), Client);
        Assert.Equal(-1, old.File.ReadCached(0, new byte[10]));
        Assert.Equal(10, old.File.ReadCached(old.Length, new byte[10]));
        old.File.Release();

        LogReadResult Read(bool mayWait) => log.Read(Offset.Zero, 1000, log.LogEndOffset, atLeastOneBatch: true, mayWait);
    }

    [Fact]
    public async Task A_log_is_moved_where_folders_with_open_files_cannot_be_renamed()
    {
        var disk = new SimulatedDisk(1) { HoldsOpenFolders = true };
        await using TestStore store = await TestStore.Open(disk, "/one,/two");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
        LogDirectory target = store.Logs.Directories.First(directory => directory != log.Directory);
        LogMove move = store.Logs.Moves.Begin(log, target);
        for (int step = 0; step < 10 && move.Outcome == MoveOutcome.Copied; step++)
            move.Step(1000);
        Assert.Equal((MoveOutcome.Moved, target), (move.Outcome, log.Directory));
        Assert.Equal(1, log.AppendAsLeader(TestBatch.Of(5, "b"), Client).BaseOffset.Value);
        Assert.Empty(store.Failures);
    }
}
