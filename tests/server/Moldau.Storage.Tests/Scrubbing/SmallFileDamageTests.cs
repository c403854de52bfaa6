using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Integrity;
using Moldau.Storage.Scrubbing;
using Moldau.Storage.Tests.Lives;

namespace Moldau.Storage.Tests.Scrubbing;

/// <summary>Damages each kind of small file in each way, and compares all answers of the log with those before.</summary>
public sealed class SmallFileDamageTests : ILogListener
{
    private const string Closed = "t-0/00000000000000000020",
        Active = "t-0/00000000000000000040";

    private static readonly LogConfig Config = new() { IndexIntervalBytes = 200, RetentionMs = -1 };
    private static readonly long NowMs = TestStore.Epoch.ToUnixTimeMilliseconds();
    private static readonly string[] Damages = ["last bit", "middle bit", "zeroed", "foreign", "halved", "emptied", "lost"];
    private static readonly string[] Files =
    [
        OffsetCheckpointFile.RecoveryPoint,
        OffsetCheckpointFile.LogStart,
        OffsetCheckpointFile.HighWatermark,
        OffsetCheckpointFile.Cleaner,
        MetaProperties.FileName,
        MetaPropertiesCopy.Name,
        CleanShutdownFile.Name,
        "t-0/" + LeaderEpochCheckpointFile.Name,
        "t-0/" + PartitionMetadataFile.Name,
        TestStore.Manifest["/data/".Length..],
        Closed + ".index",
        Closed + ".timeindex",
        Closed + ".txnindex",
        Closed + ".snapshot",
        Active + ".index",
        Active + ".timeindex",
        Active + ".txnindex",
        "t-0/00000000000000000060.snapshot",
    ];

    private readonly List<DamagedFile> reports = [];

    public static TheoryData<string, string> Cases =>
        [.. from file in Files from moment in (string[])["stopped", "killed", "running"] select (file, moment)];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_damaged_file_changes_no_answer_and_is_replaced(string file, string moment)
    {
        (SimulatedDisk written, string[] expected) = await WriteAsync();
        if (moment == "killed")
            written.DeleteFile("/data/" + CleanShutdownFile.Name);
        foreach (string damage in Damages)
        {
            SimulatedDisk disk = written.Clone(1);
            TestStore? store = moment == "running" ? await OpenAsync(disk) : null;
            reports.Clear();
            if (!TryDamage(disk, "/data/" + file, damage))
            {
                Assert.Equal(CleanShutdownFile.Name, file);
                return;
            }

            store ??= await OpenAsync(disk);
            Assert.Equal([damage, .. expected], [damage, .. Answers(store)]);
            Scrub(store);
            Assert.True(reports.TrueForAll(static report => report.IsRepaired), damage);
            Assert.True(reports.Count > 0 || IsHarmless(file, moment, damage), $"{damage} is not reported");
            await store.Close();
            await AssertHealedAsync(disk, damage, expected);
        }
    }

    [Theory]
    [InlineData(OffsetCheckpointFile.LogStart)]
    [InlineData("t-0/" + PartitionMetadataFile.Name)]
    [InlineData("t-0/" + LeaderEpochCheckpointFile.Name)]
    [InlineData(MetaProperties.FileName)]
    [InlineData(Closed + ".txnindex")]
    public async Task No_flipped_bit_changes_an_answer(string file)
    {
        (SimulatedDisk written, string[] expected) = await WriteAsync();
        for (int at = 0; at < written.FileLength("/data/" + file); at++)
        {
            SimulatedDisk disk = written.Clone(1);
            Change(disk, "/data/" + file, bytes => Flip(bytes, at, 2));
            await using TestStore store = await OpenAsync(disk);
            Assert.Equal([$"byte {at}", .. expected], [$"byte {at}", .. Answers(store)]);
        }
    }

    [Fact]
    public async Task An_epoch_that_begins_within_a_batch_is_wrong()
    {
        var disk = new SimulatedDisk(1);
        TestStore written = await OpenAsync(disk);
        PartitionLog log = written.Create("t", Config);
        log.AppendAsFollower(TestBatch.At(0, 0, NowMs, "a", "b", "c"));
        log.AppendAsFollower(TestBatch.At(3, 0, NowMs, "d"));
        await written.Close();
        disk.DeleteFile("/data/" + CleanShutdownFile.Name);
        Change(disk, "/data/t-0/" + LeaderEpochCheckpointFile.Name, static _ => "0\n2\n0 0\n7 2\n"u8.ToArray());

        await using TestStore store = await OpenAsync(disk);

        Assert.Equal(0, Assert.Single(store["t", 0].Epochs).Epoch.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_index_that_is_lost_with_a_power_cut_is_rebuilt(bool isPeriodic)
    {
        var disk = new SimulatedDisk(1);
        TestStore written = await OpenAsync(disk);
        PartitionLog log = written.Create("t", Config);
        log.AppendAsLeader(
            TestBatch.Idempotent(1, 0, 0, 1, transactional: true, timestampMs: NowMs),
            new AppendContext(default, AppendOrigin.Client)
        );
        log.AppendAsLeader(TestBatch.Marker(1, 0, commit: false, timestampMs: NowMs), new AppendContext(default, AppendOrigin.Coordinator));
        log.Roll();
        log.RequestFlush();
        if (isPeriodic)
            log.Directory.Checkpoints.WriteRecoveryPoints();
        else
            log.Directory.Checkpoints.WriteRecoveryPointFile();
        await written.Close(clean: false);
        disk.PowerCut();
        disk.DeleteFile("/data/t-0/00000000000000000000.txnindex");

        await using TestStore store = await OpenAsync(disk);

        Assert.Single(store["t", 0].AbortedTransactions(Offset.Zero, (Offset)2));
    }

    [Fact]
    public async Task The_damaged_bytes_are_kept_in_the_quarantine()
    {
        (SimulatedDisk disk, _) = await WriteAsync();
        Change(disk, "/data/" + OffsetCheckpointFile.LogStart, static _ => "garbage"u8.ToArray());
        await using TestStore store = await OpenAsync(disk);
        string kept = Assert.Single(disk.ListFiles("/data"), static name => name.StartsWith(Quarantine.Prefix, StringComparison.Ordinal));
        Assert.Equal("garbage", AtomicFile.Read(disk, "/data", kept, 100));
        Assert.Equal("/data/" + OffsetCheckpointFile.LogStart, Assert.Single(reports).Path);
    }

    [Fact]
    public async Task Log_start_offsets_that_another_program_has_written_count()
    {
        (SimulatedDisk disk, _) = await WriteAsync();
        Change(disk, "/data/" + OffsetCheckpointFile.LogStart, static _ => "0\n1\nt 0 9\n"u8.ToArray());
        await using TestStore store = await OpenAsync(disk);
        Assert.Equal((9, 0), (store["t", 0].LogStartOffset.Value, reports.Count));
    }

    [Fact]
    public async Task A_cluster_id_that_was_entered_by_hand_is_kept()
    {
        (SimulatedDisk disk, _) = await WriteAsync();
        var edited = new MetaProperties("another-cluster", (BrokerId)1, new Uuid(1, 2));
        AtomicFile.Write(disk, "/data", MetaProperties.FileName, edited.Format());
        await using TestStore store = await OpenAsync(disk);
        Assert.Equal(edited, MetaPropertiesCopy.Read(disk, "/data"));
    }

    [Fact]
    public async Task A_backslash_in_the_cluster_id_is_damage()
    {
        (SimulatedDisk disk, _) = await WriteAsync();
        var written = new MetaProperties("EjrOXB1uQEWkHJh3HeBvQw", (BrokerId)1, new Uuid(1, 2));
        MetaPropertiesCopy.Write(disk, "/data", written);
        AtomicFile.Write(disk, "/data", MetaProperties.FileName, written.Format().Replace("OXB", "O\\B", StringComparison.Ordinal));
        Assert.Equal(written, MetaPropertiesCopy.Read(disk, "/data"));
    }

    [Fact]
    public async Task A_log_that_has_lost_all_snapshots_keeps_its_open_transaction()
    {
        (SimulatedDisk disk, string[] expected) = await WriteAsync();
        foreach (string name in disk.ListFiles("/data/t-0").Where(static name => name.EndsWith(".snapshot", StringComparison.Ordinal)))
            disk.DeleteFile("/data/t-0/" + name);
        await using TestStore store = await OpenAsync(disk);
        Assert.Equal(expected, Answers(store));
    }

    [Fact]
    public async Task The_list_of_damaged_ranges_is_rewritten()
    {
        (SimulatedDisk written, _) = await WriteAsync();
        Change(written, $"/data/{Closed}.log", static bytes => Flip(bytes, 70, 1));
        await using TestStore store = await OpenAsync(written);
        Scrub(store);
        DamagedRange range = Assert.Single(store["t", 0].Damage);
        foreach (string damage in Damages)
        {
            reports.Clear();
            Assert.True(TryDamage(written, "/data/t-0/" + DamageFile.Name, damage));
            SimulatedDisk stopped = written.Clone(1);
            Scrub(store);
            Assert.Equal("/data/t-0/" + DamageFile.Name, Assert.Single(reports).Path);
            stopped.Kill();
            await using TestStore next = await OpenAsync(stopped);
            Scrub(next);
            Assert.Equal(range, Assert.Single(next["t", 0].Damage));
        }
    }

    [Theory]
    [InlineData(4)]
    [InlineData(7)]
    public async Task A_power_cut_leaves_nothing_that_counts_as_damage(ulong seed)
    {
        var life = new StoreLife(seed);
        await life.RunAsync(steps: 200, images: true);
        foreach (LifeImage image in life.Images.Where(static (_, index) => index % 3 == 0))
        {
            image.Disk.PowerCut();
            await using TestStore store = await TestStore.Open(
                image.Disk,
                StoreLife.Directories,
                configOf: StoreLife.ConfigOf,
                listener: this
            );
            Scrub(store);
            Assert.True(reports.Count == 0, $"{image.Operation}: {string.Join(", ", reports)}");
        }
    }

    void ILogListener.Appended(PartitionLog log) { }

    void ILogListener.Flushed(PartitionLog log) { }

    void ILogListener.Failed(LogDirectory directory, Exception cause) => Assert.Fail(cause.ToString());

    void ILogListener.FileDamaged(DamagedFile file) => reports.Add(file);

    // Damage that a start cannot tell from a file that was never written, or is about to be written again.
    private static bool IsHarmless(string file, string moment, string damage) =>
        (file == MetaPropertiesCopy.Name && damage == "lost")
        || file == CleanShutdownFile.Name
        || (moment == "killed" && damage == "lost" && file.StartsWith(Closed, StringComparison.Ordinal))
        || (file == Active + ".index" && damage is "halved" or "emptied")
        || (
            moment == "killed"
            && (file.StartsWith(Active, StringComparison.Ordinal) || file.EndsWith("60.snapshot", StringComparison.Ordinal))
        )
        || (
            moment != "running"
            && Path.GetExtension(file) switch
            {
                ".index" => damage is "halved" or "emptied",
                ".snapshot" => damage == "lost",
                _ when TestStore.Manifest.EndsWith(file, StringComparison.Ordinal) => damage is "emptied" or "lost",
                _ => file.EndsWith("offset-checkpoint", StringComparison.Ordinal)
                    && file != OffsetCheckpointFile.LogStart
                    && damage is "emptied" or "lost",
            }
        );

    // Three segments with two epochs each, aborted and committed transactions, an open one, and a start within the first segment.
    private async Task<(SimulatedDisk Disk, string[] Answers)> WriteAsync()
    {
        var disk = new SimulatedDisk(1);
        disk.CreateDirectory("/data");
        new MetaProperties("a-cluster", (BrokerId)1, new Uuid(1, 2)).Write(disk, "/data");
        await using TestStore store = await OpenAsync(disk);
        PartitionLog log = store.Create("t", Config);
        for (int i = 0; i < 60; i++)
        {
            if (i is 20 or 40)
                log.Roll();
            bool isMarker = i % 5 == 4 && i < 55;
            byte[] batch = isMarker
                ? TestBatch.Marker(i / 5, 0, commit: i % 10 == 9, timestampMs: NowMs + i)
                : TestBatch.Idempotent(i / 5, 0, i % 5, 1, transactional: true, timestampMs: NowMs + i);
            var context = new AppendContext((LeaderEpoch)(i / 10 * 10), isMarker ? AppendOrigin.Coordinator : AppendOrigin.Client);
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(batch, context).Error);
        }

        log.SetHighWatermark(log.LogEndOffset);
        Assert.Equal(ErrorCode.None, log.DeleteRecords((Offset)5));
        log.State.CleanedTo = 5;
        log.Directory.Checkpoints.WriteCleaned();
        string[] answers = Answers(store);
        await store.Close();
        return (disk, answers);
    }

    private async Task<TestStore> OpenAsync(SimulatedDisk disk) => await TestStore.Open(disk, "/data", Config, listener: this);

    private async Task AssertHealedAsync(SimulatedDisk disk, string damage, string[] expected)
    {
        reports.Clear();
        await using TestStore store = await OpenAsync(disk);
        Scrub(store);
        Assert.Equal([damage, .. expected], [damage, .. Answers(store), .. reports.Select(static report => report.ToString())]);
    }

    private static string[] Answers(TestStore store)
    {
        PartitionLog log = store["t", 0];
        // As a leader does when its followers have fetched.
        log.SetHighWatermark(log.LogEndOffset);
        return
        [
            $"{log.Directory.Id} {log.TopicId} {MetaProperties.Read(store.Logs.Files, "/data")}",
            $"from {log.LogStartOffset} to {log.LogEndOffset}, stable {log.LastStableOffset}, {log.Damage.Count} damaged",
            string.Join(' ', log.Epochs),
            string.Join(' ', log.ActiveProducers().Skip(log.ProducerCount - 11)),
            string.Join(' ', LogReading.Consume(log, log.LastStableOffset, committed: true).Select(static record => record.Offset)),
            string.Join(' ', Enumerable.Range(0, 61).Select(i => log.OffsetForTimestamp(NowMs + i)?.Offset)),
        ];
    }

    private static void Scrub(TestStore store)
    {
        foreach (LogDirectory directory in store.Logs.Directories)
        {
            using var pass = new ScrubPass(store.Logs, directory, ScrubPosition.Start, new ScrubProgress(directory.Path));
            pass.Run(long.MaxValue);
            Assert.Null(pass.Position);
        }
    }

    private static bool TryDamage(SimulatedDisk disk, string path, string damage)
    {
        if (!disk.FileExists(path))
            return false;
        string other =
            path.Contains(Closed, StringComparison.Ordinal) ? path.Replace(Closed, Active, StringComparison.Ordinal)
            : path.Contains(Active, StringComparison.Ordinal) ? "/data/t-0/00000000000000000000" + Path.GetExtension(path)
            : path.EndsWith(OffsetCheckpointFile.RecoveryPoint, StringComparison.Ordinal) ? "/data/" + OffsetCheckpointFile.LogStart
            : "/data/" + OffsetCheckpointFile.RecoveryPoint;
        // The offset indexes of the segments are too much alike.
        byte[] foreign = Read(disk, other.Replace(".index", ".timeindex", StringComparison.Ordinal));
        Change(disk, path, bytes => damage switch
            {
                "last bit" => Flip(bytes, bytes.AsSpan().LastIndexOfAnyExcept((byte)'\n', (byte)'}'), 2),
                "middle bit" => Flip(bytes, bytes.Length / 2, 4),
                "zeroed" => new byte[bytes.Length],
                "foreign" => foreign,
                "halved" => bytes[..(bytes.Length / 2)],
                _ => [],
            });
        if (damage == "lost")
            disk.DeleteFile(path);
        return true;
    }

    private static byte[] Flip(byte[] bytes, int at, byte mask)
    {
        bytes[at] ^= mask;
        return bytes;
    }

    private static byte[] Read(SimulatedDisk disk, string path)
    {
        using IFile file = disk.Open(path, FileOpen.Read);
        return AtomicFile.ReadAll(file, path, int.MaxValue);
    }

    private static void Change(SimulatedDisk disk, string path, Func<byte[], byte[]> change)
    {
        byte[] bytes = change(Read(disk, path));
        using IFile file = disk.Open(path, FileOpen.ReadWrite);
        file.SetLength(bytes.Length);
        file.Write(0, bytes);
        file.Flush();
    }
}
