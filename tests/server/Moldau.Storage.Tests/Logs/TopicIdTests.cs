using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Tests that a log with records always tells to which topic it belongs.</summary>
public sealed class TopicIdTests
{
    [Theory]
    [InlineData(FlushPolicy.Fsync)]
    [InlineData(FlushPolicy.PageCache)]
    public async Task The_topic_id_is_durable_before_the_first_record(FlushPolicy policy)
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data", policy: policy);
        PartitionLog log = store.Create("t");
        List<string> steps = [];
        disk.BeforeOperation += operation => steps.Add($"{operation.Kind} {operation.Path}");
        Append(log, store);
        int flushed = steps.IndexOf("Flush /data/t-0/partition.metadata"),
            named = steps.IndexOf("FlushDirectory /data/t-0"),
            written = steps.IndexOf("Write /data/t-0/00000000000000000000.log");
        Assert.True(flushed >= 0 && flushed < named && named < written, string.Join(Environment.NewLine, steps));
        steps.Clear();
        Append(log, store);
        Assert.DoesNotContain("Flush /data/t-0/partition.metadata", steps);
    }

    [Theory]
    [InlineData(FlushPolicy.Fsync, false)]
    [InlineData(FlushPolicy.Fsync, true)]
    [InlineData(FlushPolicy.PageCache, false)]
    [InlineData(FlushPolicy.PageCache, true)]
    public async Task The_topic_id_of_a_log_that_a_killed_process_has_created_survives_a_power_cut(FlushPolicy policy, bool isStopped)
    {
        for (ulong seed = 1; seed <= 10; seed++)
        {
            var disk = new SimulatedDisk(seed);
            TestStore killed = await TestStore.Open(disk, "/data", policy: policy);
            killed.Create("t");
            disk.Kill();
            if (isStopped)
            {
                await using TestStore stopped = await TestStore.Open(disk, "/data", policy: policy);
                await stopped.Close();
            }

            await using (TestStore store = await TestStore.Open(disk, "/data", policy: policy))
            {
                Append(store["t", 0], store);
                disk.PowerCut();
            }

            await using TestStore last = await TestStore.Open(disk, "/data", policy: policy);
            // Without flushes the whole log may be lost, but not its topic id alone.
            if (policy == FlushPolicy.Fsync || last.Logs.Find(new TopicPartition("t", 0)) is not null)
                Assert.Equal(new Uuid(1, 1), last["t", 0].TopicId);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("version: 1")]
    public async Task A_damaged_partition_metadata_without_its_mark_concerns_its_log_only(string content)
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            store.Create("t");
            store.Create("other");
        }

        using (Moldau.Runtime.Files.IFile file = disk.Open("/data/t-0/partition.metadata", Moldau.Runtime.Files.FileOpen.CreateEmpty))
            file.Write(0, System.Text.Encoding.ASCII.GetBytes(content));
        disk.DeleteFile(TestStore.Manifest);
        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Empty(again.Failures);
        Assert.Equal((Uuid.Zero, new Uuid(1, 5)), (again["t", 0].TopicId, again["other", 0].TopicId));
    }

    private static void Append(PartitionLog log, TestStore store)
    {
        byte[] batch = TestBatch.Of(store.Time.GetUtcNow().ToUnixTimeMilliseconds(), "a");
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(batch, new AppendContext(new LeaderEpoch(0), AppendOrigin.Client, 9)).Error);
    }
}
