using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Verification;

namespace Moldau.Storage.Tests.Inspection;

public sealed class LogDirectoryVerifierTests
{
    [Fact]
    public async Task A_directory_in_use_is_not_verified()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        using IDisposable hold = store.Disk.Lock("/data/.lock");
        store.Write("/data/.lock", "");
        await Assert.ThrowsAsync<DiskException>(() => store.Verify());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_undamaged_directory_has_no_damage(bool clean)
    {
        DamagedStore store = await DamagedStore.Create(clean);
        VerifyReport report = await store.Verify();
        Assert.DoesNotContain(report.Findings, static finding => finding.IsDamage);
        Assert.Equal((1, store.Segments.Length, clean ? 0 : 1), (report.Partitions, report.Segments, report.Findings.Count));
        Assert.Empty(report.Losses);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_missing_log_is_damage_unless_its_topic_was_created_again(bool isCreatedAgain)
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        await using (TestStore opened = await TestStore.Open(store.Disk, DamagedStore.Directory, DamagedStore.Config))
        {
            PartitionLog log = opened["t", 0],
                metadata = opened.Logs.Create(WellKnown.ClusterMetadata, Uuid.ClusterMetadata, LogConfig.Metadata);
            log.SetHighWatermark(log.LogEndOffset);
            byte[] batch = BatchOf(new TopicRecord { Name = "t", TopicId = isCreatedAgain ? new Uuid(2, 2) : log.TopicId });
            Assert.Equal(ErrorCode.None, metadata.AppendAsFollower(batch).Error);
            await opened.Close();
        }

        store.Disk.DeleteDirectory("/data/t-0");

        VerifyReport report = await store.Verify();

        Assert.Equal(
            isCreatedAgain ? 0 : 1,
            report.Findings.Count(static finding => finding is { IsDamage: true, Damage.Path: "/data/t-0" })
        );

        static byte[] BatchOf(IMessage record)
        {
            using var builder = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = Offset.Zero, LeaderEpoch = (LeaderEpoch)1 });
            using var writer = new WireWriter();
            RecordFraming.WriteMetadata(writer, record, 0);
            builder.Append(1, NullableBytes.Null, writer.ToArray());
            return builder.BuildArray();
        }
    }

    [Fact]
    public async Task An_incomplete_batch_at_the_end_is_truncated()
    {
        DamagedStore store = await DamagedStore.Create(clean: false);
        string path = store.Segments[^1] + ".log";
        long length = store.Disk.FileLength(path);
        store.Change(path, static bytes => [.. bytes, .. bytes[..50]]);
        await AssertOnly(store, path, length, StartOutcome.Cut);
    }

    [Fact]
    public async Task The_marker_of_a_failed_flush_does_not_change_the_forecast()
    {
        DamagedStore store = await DamagedStore.Create(clean: false);
        MarkerFile.FailedFlush.Write(store.Disk, DamagedStore.Directory);
        string path = store.Segments[^1] + ".log";
        long length = store.Disk.FileLength(path);
        store.Change(path, static bytes => [.. bytes, .. bytes[..50]]);
        await AssertOnly(store, path, length, StartOutcome.Cut);
    }

    [Fact]
    public async Task The_forecast_for_a_log_that_waits_for_the_metadata_names_its_condition()
    {
        DamagedStore store = await DamagedStore.Create(clean: false);
        foreach (string suffix in (string[])[".log", ".index", ".timeindex"])
            store.Disk.DeleteFile(store.Segments[0] + suffix);
        var partition = new TopicPartition("t", 0);
        OffsetCheckpointFile.Write(store.Disk, "/data", OffsetCheckpointFile.LogStart, [new(partition, 0L)]);
        string path = store.Segments[^1] + ".log";
        store.Change(path, static bytes => [.. bytes, .. bytes[..50]]);
        VerifyReport report = await store.Verify();
        Finding finding = Assert.Single(report.Findings, each => each.Damage.Path == path);
        Assert.Equal(StartOutcome.Cut, finding.Outcome);
        Assert.EndsWith(
            "(unless its topic has tiered storage and the node has no object store)",
            finding.Recovery,
            StringComparison.Ordinal
        );
        Assert.Contains(report.StartMessages, static message => message.StartsWith("t-0 stays closed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_copy_whose_log_is_gone_may_become_the_log()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        string copy = $"/data/t-0.{new string('7', 32)}-future";
        store.Disk.Rename("/data/t-0", copy);
        VerifyReport report = await store.Verify();
        Finding finding = Assert.Single(report.Findings, each => each.Damage.Path == copy);
        Assert.StartsWith("becomes the log if", finding.Recovery, StringComparison.Ordinal);
        Assert.DoesNotContain(report.StartMessages, static message => message.Contains("was renamed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_copy_whose_log_exists_is_removed()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        string copy = $"/data/t-0.{new string('7', 32)}-future";
        store.Disk.CreateDirectory(copy);
        VerifyReport report = await store.Verify();
        Finding finding = Assert.Single(report.Findings, each => each.Damage.Path == copy);
        Assert.Equal(StartOutcome.Removed, finding.Outcome);
        await store.AssertStartDoes(report);
        Assert.False(store.Disk.DirectoryExists(copy));
    }

    [Fact]
    public async Task A_complete_copy_whose_log_is_gone_becomes_the_log()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        string copy = $"/data/t-0.{new string('7', 32)}-future";
        store.Disk.Rename("/data/t-0", copy);
        MarkerFile.MoveComplete.WriteDurably(store.Disk, copy);
        VerifyReport report = await store.Verify();
        Finding finding = Assert.Single(report.Findings, each => each.Damage.Path == copy);
        Assert.Equal((StartOutcome.Renamed, "becomes the log: the copy is complete"), (finding.Outcome, finding.Recovery));
        await store.AssertStartDoes(report);
        Assert.True(store.Disk.FileExists(store.Segments[0] + ".log"));
    }

    [Fact]
    public async Task A_torn_batch_above_the_recovery_point_ends_the_log()
    {
        DamagedStore store = await DamagedStore.Create(clean: false);
        store.Disk.DeleteFile("/data/" + OffsetCheckpointFile.RecoveryPoint);
        store.Disk.DeleteFile(TestStore.Manifest);
        string path = store.Segments[0] + ".log";
        store.Change(path, static bytes => bytes[..^1]);
        VerifyReport report = await store.Verify();
        Finding finding = Assert.Single(report.Findings, static finding => finding.IsDamage);
        Assert.Equal((path, StartOutcome.Cut), (finding.Damage.Path, finding.Outcome));
        Assert.Equal(40, Assert.Single(report.Losses).EndOffset);
        Assert.NotEmpty(report.StartMessages);
        await store.AssertStartDoes(report);
        Assert.False(store.Disk.FileExists(store.Segments[1] + ".log"));
    }

    [Theory]
    [InlineData(70, "a batch has a wrong checksum")]
    [InlineData(16, "the length or magic of a batch is wrong")]
    [InlineData(6, "the base offset of a batch is out of order")]
    public async Task A_corrupt_batch_before_intact_ones_is_kept_with_its_offsets(int at, string problem)
    {
        DamagedStore store = await DamagedStore.Create(clean: false);
        store.Disk.DeleteFile("/data/" + OffsetCheckpointFile.RecoveryPoint);
        string path = store.Segments[0] + ".log";
        store.Change(path, bytes => [.. bytes[..at], (byte)(bytes[at] ^ 16), .. bytes[(at + 1)..]]);
        VerifyReport report = await AssertOnly(store, path, 0, StartOutcome.Kept);
        Assert.Matches($"^{problem}: .* offsets 0 to 0$", report.Findings.Single(static each => each.IsDamage).Damage.Problem);
        Assert.Empty(report.Losses);
    }

    [Fact]
    public async Task A_topic_id_that_differs_from_its_mark_is_rebuilt()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Write("/data/t-0/partition.metadata", PartitionMetadataFile.Format(new Uuid(1, 3)));
        await AssertOnly(store, "/data/t-0/partition.metadata", null, StartOutcome.Rebuilt);
    }

    [Fact]
    public async Task A_damaged_batch_below_the_recovery_point_is_kept()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        string path = store.Segments[0] + ".log";
        store.Change(path, static bytes => [.. bytes[..70], (byte)(bytes[70] ^ 1), .. bytes[71..]]);
        await AssertOnly(store, path, 0, StartOutcome.Kept);
    }

    [Fact]
    public async Task Invalid_data_after_the_last_batch_is_found()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        string path = store.Segments[^1] + ".log";
        long length = store.Disk.FileLength(path);
        store.Change(path, static bytes => [.. bytes, .. new byte[100]]);
        await AssertOnly(store, path, length, StartOutcome.Cut);
    }

    [Theory]
    [InlineData(".index", 1)]
    [InlineData(".timeindex", 1)]
    [InlineData(".index", -1)]
    [InlineData(".timeindex", -1)]
    public async Task A_wrong_index_entry_is_found(string suffix, int entry)
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        string path = store.Segments[0] + suffix;
        int bytes = suffix == ".index" ? 8 : 12,
            at = entry < 0 ? (int)store.Disk.FileLength(path) - bytes : entry * bytes;
        store.Change(path, file => [.. file[..(at + bytes - 1)], (byte)(file[at + bytes - 1] - 1), .. file[(at + bytes)..]]);
        VerifyReport report = await store.Verify();
        Assert.All(report.Findings, finding => Assert.Equal(path, finding.Damage.Path));
        Assert.Contains(report.Findings, finding => finding.Damage.Position == at);
        await store.AssertStartDoes(report);
    }

    [Theory]
    [InlineData(".index")]
    [InlineData(".timeindex")]
    public async Task A_missing_index_is_rebuilt(string suffix)
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Disk.DeleteFile(store.Segments[0] + suffix);
        await AssertOnly(store, store.Segments[0] + suffix, null, StartOutcome.Rebuilt);
    }

    [Theory]
    [InlineData(".index")]
    [InlineData(".timeindex")]
    public async Task An_index_with_an_incomplete_entry_is_rebuilt(string suffix)
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        string path = store.Segments[1] + suffix;
        store.Change(path, static bytes => [.. bytes, 1, 2, 3]);
        await AssertOnly(store, path, store.Disk.FileLength(path) - 3, StartOutcome.Rebuilt);
    }

    [Fact]
    public async Task A_closing_time_index_entry_that_is_missing_is_found()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        string path = store.Segments[0] + ".timeindex";
        store.Change(path, static bytes => bytes[..^12]);
        await AssertOnly(store, path, store.Disk.FileLength(path), StartOutcome.Rebuilt);
    }

    [Fact]
    public async Task A_damaged_producer_snapshot_that_a_start_needs_is_deleted()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        string path =
            DamagedStore.Log + store.Disk.ListFiles("/data/t-0").Last(static name => name.EndsWith(".snapshot", StringComparison.Ordinal));
        store.Change(path, static bytes => [.. bytes[..^1], (byte)~bytes[^1]]);
        await AssertOnly(store, path, null, StartOutcome.Removed);
    }

    [Theory]
    [InlineData(OffsetCheckpointFile.RecoveryPoint)]
    [InlineData(OffsetCheckpointFile.HighWatermark)]
    [InlineData(OffsetCheckpointFile.LogStart)]
    public async Task An_unreadable_checkpoint_is_replaced(string name)
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Write("/data/" + name, "0\n2\nt 0 1\n");
        VerifyReport report = await AssertOnly(store, "/data/" + name, null, StartOutcome.Rebuilt);
        Assert.Contains(report.StartMessages, message => message.Contains(name, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_checkpoint_above_the_log_end_is_found()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Write("/data/" + OffsetCheckpointFile.HighWatermark, "0\n1\nt 0 41\n");
        await AssertOnly(store, "/data/" + OffsetCheckpointFile.HighWatermark, null, StartOutcome.Ignored);
    }

    [Fact]
    public async Task Files_of_an_incomplete_cleaning_are_deleted()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Change(store.Segments[0] + ".log", static bytes => bytes);
        store.Write(store.Segments[0] + ".log.cleaned", "x");
        await AssertOnly(store, store.Segments[0] + ".log.cleaned", null, StartOutcome.Removed);
    }

    [Fact]
    public async Task A_completed_cleaning_is_applied_by_the_next_start()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        foreach (string suffix in new[] { ".log", ".index", ".timeindex" })
            store.Disk.Rename(store.Segments[0] + suffix, store.Segments[0] + suffix + ".swap");
        VerifyReport report = await store.Verify();
        Assert.Equal(
            3,
            report.Findings.Count(static finding =>
                finding is { IsDamage: true, Outcome: StartOutcome.Renamed }
                && finding.Damage.Path.EndsWith(".swap", StringComparison.Ordinal)
            )
        );
        await store.AssertStartDoes(report);
    }

    [Fact]
    public async Task An_index_without_log_file_is_deleted()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Write("/data/t-0/00000000000000000777.index", "");
        await AssertOnly(store, "/data/t-0/00000000000000000777.index", null, StartOutcome.Removed);
    }

    [Theory]
    [InlineData(0, true, 0, "missing or too short: offsets 0 to 14")]
    [InlineData(1, true, 1, "missing or too short: offsets 15 to 29")]
    [InlineData(0, false, 0, "first segments are missing: offsets 0 to 14")]
    [InlineData(1, false, 0, "ends before the next one begins: offsets 15 to 29")]
    public async Task A_segment_that_is_lost_with_its_indexes_is_found(int lost, bool hasManifest, int named, string problem)
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        foreach (string suffix in new[] { ".log", ".index", ".timeindex" })
            store.Disk.DeleteFile(store.Segments[lost] + suffix);
        if (!hasManifest)
            store.Disk.DeleteFile(TestStore.Manifest);

        Finding finding = Assert.Single((await store.Verify()).Findings, static finding => finding.IsDamage);

        Assert.Equal((store.Segments[named] + ".log", StartOutcome.Kept), (finding.Damage.Path, finding.Outcome));
        Assert.EndsWith(problem, finding.Damage.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lost_folder_is_found()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Write("/data/" + OffsetCheckpointFile.HighWatermark, "0\n1\nt 0 40\n");
        store.Disk.DeleteDirectory("/data/t-0");

        Assert.Equal("/data/t-0", Assert.Single((await store.Verify()).Findings, static finding => finding.IsDamage).Damage.Path);
    }

    [Fact]
    public async Task A_gap_in_a_compacted_log_without_a_manifest_is_no_damage()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        foreach (string suffix in new[] { ".log", ".index", ".timeindex" })
            store.Disk.DeleteFile(store.Segments[1] + suffix);
        store.Write("/data/" + OffsetCheckpointFile.Cleaner, "0\n1\nt 0 20\n");
        store.Disk.DeleteFile(TestStore.Manifest);
        Assert.Empty((await store.Verify()).Findings);
    }

    [Fact]
    public async Task Segments_that_overlap_are_found()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        byte[] second = store.Read(store.Segments[1] + ".log");
        store.Change(store.Segments[0] + ".log", first => [.. first, .. second]);
        VerifyReport report = await store.Verify();
        Assert.Contains(report.Findings, finding =>
            finding.Damage.Path == store.Segments[0] + ".log" && finding.Damage.Problem.Contains("out of order", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("0\n2\n3 0\n2 5\n", "epoch 2 at offset 5 follows epoch 3 at 0")]
    [InlineData("0\n1\n0 41\n", "after the log's end 40")]
    [InlineData("0\n2\n0 0\n", "fewer entries")]
    public async Task An_inconsistent_epoch_checkpoint_is_found(string text, string problem)
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Write("/data/t-0/leader-epoch-checkpoint", text);
        VerifyReport report = await AssertOnly(store, "/data/t-0/leader-epoch-checkpoint", null, StartOutcome.Rebuilt);
        Assert.Contains(problem, report.Findings[0].Damage.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_id_that_cannot_be_read_concerns_its_log_only()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Write("/data/t-0/partition.metadata", "version: 9\ntopic_id: x");
        store.Disk.DeleteFile(TestStore.Manifest);
        VerifyReport report = await store.Verify();
        Assert.Equal(StartOutcome.Kept, Assert.Single(report.Findings).Outcome);
        await using TestStore opened = await TestStore.Open(store.Disk, "/data");
        Assert.Equal(Uuid.Zero, opened["t", 0].TopicId);
    }

    [Fact]
    public async Task Unformatted_directories_and_those_of_another_cluster_are_found()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        Assert.Contains(
            "belongs to cluster a-cluster, not to another",
            Assert.Single((await store.Verify("another")).Findings).Damage.Problem,
            StringComparison.Ordinal
        );
        store.Disk.CreateDirectory("/second");
        new MetaProperties("b-cluster", (BrokerId)2, new Uuid(1, 2)).Write(store.Disk, "/second");
        VerifyReport report = await store.Verify(null, "/second");
        Assert.Equal(3, report.Findings.Count(static finding => finding.IsDamage && finding.Damage.Path == "/second/meta.properties"));
        store.Disk.DeleteFile("/data/meta.properties");
        Assert.Contains((await store.Verify()).Findings, static finding =>
            finding.Damage.Problem.StartsWith("the file is missing", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_log_in_two_directories_is_found()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Disk.CreateDirectory("/second/t-0");
        new MetaProperties("a-cluster", (BrokerId)1, new Uuid(1, 3)).Write(store.Disk, "/second");
        PartitionMetadataFile.Write(store.Disk, "/second/t-0", new Uuid(1, 1));
        VerifyReport report = await store.Verify(null, "/second");
        Assert.Contains(report.Findings, static finding =>
            finding.IsDamage && finding.Damage.Path == "/second/t-0" && finding.Damage.Problem == "the log is also in /data"
        );
    }

    [Fact]
    public async Task Removed_files_are_no_damage()
    {
        DamagedStore store = await DamagedStore.Create(clean: true);
        store.Write("/data/t-0/00000000000000000000.log.deleted", "");
        store.Disk.CreateDirectory("/data/t-1.0123456789abcdef0123456789abcdef-delete");
        store.Disk.CreateDirectory("/data/lost+found");
        VerifyReport report = await store.Verify();
        Assert.Equal((3, false), (report.Findings.Count, report.HasDamage));
    }

    private static async Task<VerifyReport> AssertOnly(DamagedStore store, string path, long? position, StartOutcome outcome)
    {
        VerifyReport report = await store.Verify();
        Finding finding = Assert.Single(report.Findings, static finding => finding.IsDamage);
        Assert.Equal((path, position, outcome), (finding.Damage.Path, finding.Damage.Position, finding.Outcome));
        await store.AssertStartDoes(report);
        return report;
    }
}
