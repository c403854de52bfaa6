using System.Text;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Recovery;
using Moldau.Broker.Recovery.Replicas;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Tests.Repair;

/// <summary>Runs what the doctor, messages and pages advise for damaged segments and small files, and then writes and reads.</summary>
public sealed class SegmentRemedyTests
{
    private const string Folder = "/data/t-0/",
        First = Folder + "00000000000000000000",
        Second = Folder + "00000000000000000010";

    [Theory]
    [InlineData("flipped")]
    [InlineData("shortened")]
    [InlineData("lost")]
    [InlineData("partly mended")]
    public void An_intact_copy_of_a_segment_is_put_back(string damage) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            Dictionary<string, byte[]> copy = Copy(cluster, Second + ".log");
            await cluster.RestartAsync(1, () =>
            {
                if (damage == "partly mended")
                    cluster.Flip(1, 12, at: RecordBatchLayout.Magic);
                if (damage == "shortened")
                    cluster.Disk(1).Shorten(Second + ".log", 100);
                else if (damage == "lost")
                    Delete(cluster, Second);
                else
                    cluster.Disk(1).FlipBit(Second + ".log", copy[Second + ".log"].Length - 2, 0);
                if (damage != "lost")
                    cluster.Disk(1).Evict(Second + ".log");
            });
            await cluster.ScrubAsync(1);
            await UntilLostAsync(cluster);

            await cluster.RestartAsync(1, () => PutBack(cluster, copy));

            await AssertWritesAsync(cluster, DamagedCluster.Values(0, 40));
        });

    [Fact]
    public void Yesterdays_segment_of_a_compacted_log_is_replaced_by_that_of_another_replica() =>
        DamagedCluster.Run(async cluster =>
        {
            Dictionary<string, byte[]> yesterday = await CompactAsync(cluster, 1, 2);

            await cluster.RestartAsync(1, () => PutBack(cluster, yesterday));

            await cluster.World.UntilAsync(() => cluster.Log(1).Damage.Count == 0 && cluster.Registration.Isr.Length == 2);
            await cluster.World.StopAsync(2);
            await cluster.World.UntilAsync(() => cluster.Registration.Leader == 1);
            await AssertWritesAsync(cluster, ["b", "c", "z"]);
        });

    /// <summary>Compaction leaves the offsets 1 and 4 in one segment, and one of them gets the base offset of the other.</summary>
    [Theory]
    [InlineData(4, 1)]
    [InlineData(1, 4)]
    public void A_batch_that_its_neighbour_overlaps_is_kept_if_another_replica_has_only_the_neighbour(int moved, int intact) =>
        DamagedCluster.Run(async cluster =>
        {
            await CompactAsync(cluster, 1, 2);
            (string path, int position) = cluster.PlaceOf(1, moved);
            Assert.Equal((First + ".log", moved), (path, cluster.Disk(1).Read(path)[position + sizeof(long) - 1]));

            cluster.Flip(2, intact);
            Array.ForEach([0, 2], bit => cluster.Disk(1).FlipBit(path, position + sizeof(long) - 1, bit));
            cluster.Disk(1).Evict(path);
            await cluster.InspectAsync(2, 1);
            await cluster.InspectAsync(1, 1);

            await cluster.AssertEqualAsync(1, 2);
            await AssertWritesAsync(cluster, ["b", "c", "z"]);
        });

    /// <summary>Only the first replica is compacted. The offset of its last "b" becomes 3, and the other replica loses offset 0.</summary>
    [Theory]
    [InlineData("aaaab", new[] { 0, 1, 2 })]
    [InlineData("aaaabb", new[] { 1, 2 })]
    public void A_replica_that_is_less_compacted_confirms_batches_that_overlap(string keys, int[] bits) =>
        DamagedCluster.Run(async cluster =>
        {
            int[] replicas = [1, 2];
            await cluster.World.CreateTopicAsync("t", [replicas], ("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0"));
            foreach (char key in keys)
                await cluster.WriteAsync(Keyed(cluster, $"{key}", $"{key}"));
            await cluster.RollAsync(1);
            await cluster.PassAsync(40);
            await cluster.WriteAsync(Keyed(cluster, "z", "z"));
            Assert.Equal(0, cluster.PlaceOf(1, 3).Position);

            (string path, int position) = cluster.PlaceOf(1, keys.Length - 1);
            Array.ForEach(bits, bit => cluster.Disk(1).FlipBit(path, position + sizeof(long) - 1, bit));
            cluster.Disk(1).Evict(path);
            cluster.Flip(2, 0);
            await cluster.InspectAsync(2, 0);
            await cluster.InspectAsync(1, 3);

            await cluster.AssertEqualAsync(1, 2);
            await AssertWritesAsync(cluster, ["a", "b", "z"]);
        });

    [Theory]
    [InlineData("today's copy", new[] { "b", "c", "z" })]
    [InlineData("accept-gap", new[] { "z" })]
    [InlineData("as it is", new[] { "a", "b", "z" })]
    public void Yesterdays_segment_of_the_only_replica_is_refused_until_the_operator_decides(string remedy, string[] expected) =>
        DamagedCluster.Run(async cluster =>
        {
            Dictionary<string, byte[]> yesterday = await CompactAsync(cluster, 1),
                today = Copy(cluster, First + ".log");
            await cluster.RestartAsync(1, () => PutBack(cluster, yesterday));
            await UntilLostAsync(cluster);
            Assert.Equal(ErrorCode.CorruptMessage, (ErrorCode)(await cluster.FetchAsync(0)).ErrorCode);

            if (remedy == "accept-gap")
                Assert.Empty(await cluster.AcceptAsync(1, new AcceptedGap(0, cluster.Written, IsForced: false)));
            else if (remedy == "as it is")
                await cluster.RestartAsync(1, () =>
                {
                    Delete(cluster, Folder + "moldau.manifest.");
                    foreach (string path in Copy(cluster, Folder + "moldau.damage").Keys)
                        cluster.Disk(1).Lose(path);
                });
            else
                await cluster.RestartAsync(1, () => PutBack(cluster, today));

            await AssertWritesAsync(cluster, expected);
        });

    [Fact]
    public void A_gap_is_accepted_and_the_quarantine_is_deleted() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            cluster.Flip(1, 15);
            await cluster.ScrubAsync(1);
            await UntilLostAsync(cluster);

            Assert.Empty(await cluster.AcceptAsync(1, new AcceptedGap(15, 16, IsForced: false)));
            Delete(cluster, "/data/" + Quarantine.Prefix);
            await cluster.RestartAsync(1, static () => { });

            await AssertWritesAsync(cluster, DamagedCluster.Values(0, 40).Except(["015"]));
        });

    [Fact]
    public void Compaction_resumes_after_a_scrub_and_an_accepted_gap() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.World.CreateTopicAsync(
                "t",
                [
                    [1],
                ],
                ("cleanup.policy", "compact"),
                ("min.cleanable.dirty.ratio", "0")
            );
            await cluster.WriteAsync(Keyed(cluster, "a", "replaced"));
            await cluster.WriteAsync(Keyed(cluster, "b", "lost"));
            await cluster.WriteAsync(Keyed(cluster, "a", "a"));
            await cluster.RollAsync(1);
            cluster.Flip(1, 1);
            await cluster.PassAsync(40);
            Assert.Single(cluster.World.Node(1).Part<StoragePart>().Store.Uncleanable);

            await cluster.ScrubAsync(1);
            await UntilLostAsync(cluster);
            Assert.Empty(await cluster.AcceptAsync(1, new AcceptedGap(0, cluster.Written, IsForced: false)));

            await cluster.PassAsync(40);
            Assert.Empty(cluster.World.Node(1).Part<StoragePart>().Store.Uncleanable);
            await AssertWritesAsync(cluster, ["a"]);
        });

    [Fact]
    public void The_checkpoint_of_the_cleaner_is_deleted() =>
        DamagedCluster.Run(async cluster =>
        {
            await CompactAsync(cluster, 1);

            await cluster.RestartAsync(1, () => Delete(cluster, "/data/cleaner-offset-checkpoint"));

            await cluster.PassAsync(40);
            await AssertWritesAsync(cluster, ["b", "c", "z"]);
        });

    [Fact]
    public void The_indexes_of_a_segment_are_deleted() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);

            await cluster.RestartAsync(1, () => Array.ForEach([".index", ".timeindex"], suffix => Delete(cluster, Second + suffix)));

            await AssertWritesAsync(cluster, DamagedCluster.Values(0, 40));
            Assert.Contains(Second + ".index", cluster.Disk(1).ListFiles());
        });

    [Fact]
    public void The_permission_for_a_file_is_restored_and_the_report_is_forgotten() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            DiskOf(cluster).Faults.Opening = static path => path == Second + ".log" ? DiskFailure.Denied : null;
            await cluster.ScrubAsync(1);

            DiskOf(cluster).Faults.Opening = null;
            Assert.Equal(1, cluster.World.Node(1).Part<IntegrityPart>().History.ForgetFiles());

            await AssertWritesAsync(cluster, DamagedCluster.Values(0, 40));
            Assert.Equal(0, cluster.World.Node(1).Part<IntegrityPart>().History.ForgetFiles());
        });

    [Theory]
    [InlineData(17)]
    [InlineData(12)]
    public void The_log_start_is_edited_by_hand(int start) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            var delete = new DeleteRecordsRequest
            {
                TimeoutMs = 5000,
                Topics = [new() { Name = "t", Partitions = [new() { Offset = 15 }] }],
            };
            Assert.Equal(15, (await cluster.World.AskAsync(1, delete, 2)).Topics[0].Partitions[0].LowWatermark);

            await cluster.RestartAsync(1, () =>
            {
                Write(cluster, "/data/log-start-offset-checkpoint", $"0\n1\nt 0 {start}\n");
                if (start < 15)
                    Delete(cluster, Folder + "moldau.manifest.");
            });

            Assert.Equal(start, cluster.Log(1).LogStartOffset.Value);
            await AssertWritesAsync(cluster, DamagedCluster.Values(start, 40));
        });

    [Fact]
    public void The_copy_of_the_properties_is_deleted_before_they_are_edited() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            string edited = Encoding.UTF8.GetString(cluster.Disk(1).Read("/data/meta.properties")) + "\n# moved to rack 2\n";

            await cluster.RestartAsync(1, () =>
            {
                Delete(cluster, "/data/moldau.meta");
                Write(cluster, "/data/meta.properties", edited);
            });

            await AssertWritesAsync(cluster, DamagedCluster.Values(0, 40));
            Assert.Equal(edited, Encoding.UTF8.GetString(cluster.Disk(1).Read("/data/meta.properties")));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_log_of_an_unknown_topic_gets_its_id_or_is_put_aside(bool isOfTopic) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            Uuid id = cluster.Log(1).TopicId;
            await cluster.RestartAsync(1, () => Array.ForEach(["moldau.", "partition."], name => Delete(cluster, Folder + name)));
            Assert.Null(cluster.World.Replica(1, "t"));

            await cluster.RestartAsync(1, () =>
            {
                if (isOfTopic)
                    Write(cluster, Folder + "partition.metadata", $"version: 0\ntopic_id: {id}\n");
                else
                    DiskOf(cluster).Rename("/data/t-0", "/data/t-0.old-stray");
            });

            await cluster.World.UntilAsync(() => cluster.Registration.Leader == 1 && cluster.World.Replica(1, "t") is not null);
            cluster.Written = (int)cluster.Log(1).LogEndOffset.Value;
            await AssertWritesAsync(cluster, isOfTopic ? DamagedCluster.Values(0, 40) : []);
        });

    private static SimulatedDisk DiskOf(DamagedCluster cluster) => cluster.World.Machines[0].Disk;

    private static Task UntilLostAsync(DamagedCluster cluster) =>
        cluster.World.UntilAsync(() => cluster.Open(1) is [{ State: DamageState.Lost }]);

    private static async Task AssertWritesAsync(DamagedCluster cluster, IEnumerable<string> before)
    {
        await cluster.World.UntilAsync(() => cluster.Registration.Leader == 1);
        await cluster.PassAsync(1);
        await cluster.WriteAsync(Keyed(cluster, "new", "new"));
        Assert.Equal([.. before, "new"], await cluster.ConsumeAsync(cluster.Log(1).LogStartOffset));
        await cluster.ScrubAsync(1);
        Assert.Empty(cluster.Open(1));
    }

    // Returns the files of the first segment from before "a" was deleted, and "c" was written and merged into it.
    private static async Task<Dictionary<string, byte[]>> CompactAsync(DamagedCluster cluster, params int[] replicas)
    {
        await cluster.World.CreateTopicAsync(
            "t",
            [replicas],
            ("cleanup.policy", "compact"),
            ("delete.retention.ms", "1"),
            ("min.cleanable.dirty.ratio", "0")
        );
        Dictionary<string, byte[]>? yesterday = null;
        (string Key, string? Value)[][] segments =
        [
            [("a", "a"), ("b", "b")],
            [("a", null), ("c", "c")],
            [("c", "c")],
        ];
        foreach ((string Key, string? Value)[] segment in segments)
        {
            foreach ((string key, string? value) in segment)
                await cluster.WriteAsync(Keyed(cluster, key, value));
            await cluster.RollAsync(replicas);
            await cluster.PassAsync(40);
            yesterday ??= Copy(cluster, First);
        }

        await cluster.WriteAsync(Keyed(cluster, "z", "z"));
        return yesterday!;
    }

    private static byte[] Keyed(DamagedCluster cluster, string key, string? value)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(cluster.NowMs, Encoding.UTF8.GetBytes(key), value is null ? NullableBytes.Null : Encoding.UTF8.GetBytes(value));
        return builder.BuildArray();
    }

    private static Dictionary<string, byte[]> Copy(DamagedCluster cluster, string prefix) =>
        cluster
            .Disk(1)
            .ListFiles()
            .Where(path => path.StartsWith(prefix, StringComparison.Ordinal) && !path.EndsWith(".deleted", StringComparison.Ordinal))
            .ToDictionary(static path => path, cluster.Disk(1).Read);

    private static void Delete(DamagedCluster cluster, string prefix)
    {
        string[] paths = [.. Copy(cluster, prefix).Keys];
        Assert.NotEmpty(paths);
        Array.ForEach(paths, cluster.Disk(1).Lose);
    }

    private static void Write(DamagedCluster cluster, string path, string text) =>
        PutBack(cluster, new() { [path] = Encoding.UTF8.GetBytes(text) });

    private static void PutBack(DamagedCluster cluster, Dictionary<string, byte[]> files)
    {
        foreach ((string path, byte[] bytes) in files)
        {
            using IFile file = DiskOf(cluster).Open(path, FileOpen.CreateEmpty);
            file.Write(0, bytes);
            file.Flush();
        }
    }
}
