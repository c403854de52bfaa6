using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Testing.Tests.Simulated;
using static Moldau.Testing.Tests.Tiering.TieredTopic;

namespace Moldau.Testing.Tests.Tiering;

/// <summary>Tests that disks and store repair each other, and that neither hands on its damage.</summary>
[Collection(nameof(Simulations))]
public sealed class StoreRepairTests
{
    private static readonly string FirstSegment = $"/kafka/{Partition}/{0:D20}.log";

    [Theory]
    [InlineData(7)]
    [InlineData(RecordBatchLayout.Magic)]
    [InlineData(150)]
    public Task A_bit_in_the_base_offset_the_magic_or_a_value_of_the_leader_is_not_tiered(int position) =>
        RunAsync(
            async topic =>
            {
                await topic.WriteAsync(5);
                byte[] intact = Read(topic, 1);
                Flip(topic, 1, position);
                await topic.WriteAsync(20);
                await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(10));

                await topic.MoveAsync(2, 1);
                await topic.OffloadAsync(0);

                Assert.Equal(intact, topic.Store.Memory.Find(FirstLog(topic))![..intact.Length]);
                Assert.Equal(Enumerable.Range(0, 25), await topic.ReadAsync());
            },
            nodes: 3,
            replicas: [1, 2]
        );

    [Theory]
    [InlineData(7)]
    [InlineData(RecordBatchLayout.Magic)]
    [InlineData(150)]
    public Task A_segment_that_is_damaged_on_the_leader_is_copied_after_its_repair(int position) =>
        RunAsync(
            async topic =>
            {
                await topic.WriteAsync(5);
                byte[] intact = Read(topic, 1);
                Flip(topic, 1, position);
                await topic.OffloadAsync(20);

                Assert.Equal(intact, topic.Store.Memory.Find(FirstLog(topic))![..intact.Length]);
                Assert.Equal(Enumerable.Range(0, 25), await topic.ReadAsync());
            },
            nodes: 3,
            replicas: [1, 2]
        );

    [Theory]
    [InlineData(".log", false)]
    [InlineData(".log", true)]
    [InlineData(".indexes", true)]
    [InlineData(".rsm-manifest", false)]
    public Task A_copy_that_is_damaged_in_the_store_is_replaced_before_its_records_leave_the_disk(string suffix, bool isLost) =>
        RunAsync(async topic =>
        {
            await CopyAndKeepAsync(topic);
            string damaged = FirstLog(topic).Replace(".log", suffix, StringComparison.Ordinal);
            if (isLost)
                await topic.Store.Inner.DeleteAsync([damaged], CancellationToken.None);
            else
                topic.Store.Memory.Find(damaged)![0] ^= 1;

            await topic.SetAsync(("local.retention.bytes", "1"));
            await topic.OffloadAsync(0);

            Assert.Equal(Enumerable.Range(0, 25), await topic.ReadAsync());
            Assert.Equal(2 * 3, topic.Objects.Length);
            Assert.DoesNotContain(damaged, topic.Objects);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_follower_keeps_the_last_intact_copy_of_records_that_are_damaged_in_the_store_and_on_the_leader(bool takesOver) =>
        RunAsync(
            async topic =>
            {
                await CopyAndKeepAsync(topic);
                string damaged = FirstLog(topic);
                topic.Store.Memory.Find(damaged)![400] ^= 1;
                Flip(topic, 1, 400);

                await topic.SetAsync(("local.retention.bytes", "1"));
                await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(10));
                if (takesOver)
                    await topic.MoveAsync(2, 1);
                await topic.OffloadAsync(0);

                Assert.Equal(Enumerable.Range(0, 25), await topic.ReadAsync());
                await topic.UntilAsync(() => !topic.Objects.Contains(damaged) && !topic.Kafka.DiskOf(1).FileExists(FirstSegment));
            },
            nodes: 3,
            replicas: [1, 2]
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_follower_replaces_a_damaged_copy_whose_records_have_left_the_leader(bool isNearlyFull) =>
        RunAsync(
            async topic =>
            {
                await CopyAndKeepAsync(topic);
                await topic.Kafka.StopNodeAsync(2);
                await topic.SetAsync(("local.retention.bytes", "1"));
                await topic.OffloadAsync(0);
                string damaged = FirstLog(topic);
                topic.Store.Memory.Find(damaged)![400] ^= 1;
                if (isNearlyFull)
                    LeaveLittleRoom(topic.Kafka.DiskOf(2));

                await topic.Kafka.StartNodeAsync(2);

                await topic.UntilAsync(() => !topic.Kafka.DiskOf(2).FileExists(FirstSegment));
                Assert.Equal(Enumerable.Range(0, 25), await topic.ReadAsync());
                await topic.UntilAsync(() => !topic.Objects.Contains(damaged) && topic.Objects.Length == 2 * 3);
                Assert.Equal(1, (await topic.Kafka.Client.Admin.Topics.DescribeAsync([Name]))[0].Partitions[0].LeaderId);
            },
            nodes: 3,
            replicas: [1, 2]
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Leader_and_follower_are_repaired_from_the_tier(bool isEmptied) =>
        RunAsync(
            async topic =>
            {
                await CopyAndKeepAsync(topic);
                await AssertRepairedAsync(topic, isEmptied);
            },
            nodes: 3,
            replicas: [1, 2]
        );

    [Theory]
    [InlineData(false, "1048576")]
    [InlineData(true, "1048576")]
    [InlineData(true, "1024")]
    public Task Leader_and_follower_are_repaired_from_the_backup(bool isEmptied, string segmentBytes) =>
        RunAsync(
            async topic =>
            {
                await topic.SetAsync(("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true"));
                await topic.WriteAsync(25);
                await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(20));
                Assert.Equal(segmentBytes == "1024", topic.Objects.Length > 0);
                await AssertRepairedAsync(topic, isEmptied);
            },
            nodes: 3,
            replicas: [1, 2],
            ("moldau.backup.enable", "true"),
            ("moldau.backup.age.ms", "30000"),
            ("moldau.backup.segment.bytes", segmentBytes)
        );

    // Both replicas lose the same records.
    private static async Task AssertRepairedAsync(TieredTopic topic, bool isEmptied)
    {
        byte[] intact = Read(topic, 1);
        foreach (int node in (int[])[2, 1])
            await topic.Kafka.StopNodeAsync(node);
        foreach (int node in (int[])[1, 2])
        {
            Flip(topic, node, 400);
            using IFile file = topic.Kafka.DiskOf(node).Open(FirstSegment, FileOpen.ReadWrite);
            file.SetLength(isEmptied ? 0 : file.Length);
        }

        await Task.WhenAll(topic.Kafka.StartNodeAsync(1), topic.Kafka.StartNodeAsync(2));

        Assert.Equal(Enumerable.Range(0, 25), await topic.ReadAsync());
        await topic.UntilAsync(() => Read(topic, 1).SequenceEqual(intact) && Read(topic, 2).SequenceEqual(intact));
    }

    // The reserve is a 32nd of the volume. Producers get half as much.
    private static void LeaveLittleRoom(SimulatedDisk disk)
    {
        const int VolumeBytes = 16 << 20;
        disk.CapacityBytes = VolumeBytes;
        using IFile filler = disk.Open("/filler", FileOpen.CreateEmpty);
        filler.Write(0, new byte[disk.FreeBytes("/") - (VolumeBytes / 32 * 3 / 2)]);
    }

    private static async Task CopyAndKeepAsync(TieredTopic topic)
    {
        await topic.SetAsync(("local.retention.bytes", "-2"));
        await topic.WriteAsync(25);
        await topic.UntilAsync(async () => await topic.OffsetAsync(LatestTiered) == 19);
    }

    private static string FirstLog(TieredTopic topic) =>
        topic.Objects.Single(static key =>
            key.Contains($"/{0:D20}-", StringComparison.Ordinal) && key.EndsWith(".log", StringComparison.Ordinal)
        );

    private static byte[] Read(TieredTopic topic, int node)
    {
        using IFile file = topic.Kafka.DiskOf(node).Open(FirstSegment, FileOpen.Read);
        return new FileRegion(file, 0, (int)file.Length).ReadAll();
    }

    private static void Flip(TieredTopic topic, int node, int position)
    {
        using IFile file = topic.Kafka.DiskOf(node).Open(FirstSegment, FileOpen.ReadWrite);
        file.Write(position, [(byte)(Read(topic, node)[position] ^ 2)]);
    }
}
