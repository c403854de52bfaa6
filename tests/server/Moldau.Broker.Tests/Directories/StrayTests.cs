using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Directories;

/// <summary>Tests stray logs: logs on the disk whose partitions are not in the metadata.</summary>
public sealed class StrayTests
{
    [Fact]
    public void A_log_without_a_topic_is_renamed_and_kept() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("kept");
            await world.StopNodeAsync();
            SimulatedDisk disk = world.Machine.Disk;
            disk.CreateDirectory("/data/gone-0");
            disk.Open("/data/gone-0/00000000000000000000.log", Moldau.Runtime.Files.FileOpen.CreateEmpty).Dispose();
            await world.StartNodeAsync();
            string[] folders = [.. disk.ListDirectories("/data")];
            Assert.Contains("kept-0", folders);
            Assert.DoesNotContain("gone-0", folders);
            string aside = Assert.Single(folders, static name => name.EndsWith("-stray", StringComparison.Ordinal));
            Assert.StartsWith("gone-0.", aside, StringComparison.Ordinal);
            await world.StopNodeAsync();
            await world.StartNodeAsync();
            Assert.Contains(aside, disk.ListDirectories("/data"));
        });

    [Fact]
    public void A_log_with_another_topic_id_is_renamed_and_its_offsets_are_not_used_again() =>
        NodeWorld.Run(async world =>
        {
            Uuid topic = await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "old")), 9);
            await world.StopNodeAsync();
            world.Machine.Disk.DeleteFile($"/data/t-0/moldau.manifest.{topic}");
            using (
                Moldau.Runtime.Files.IFile file = world.Machine.Disk.Open(
                    "/data/t-0/partition.metadata",
                    Moldau.Runtime.Files.FileOpen.CreateEmpty
                )
            )
                file.Write(0, System.Text.Encoding.ASCII.GetBytes($"version: 0\ntopic_id: {new Uuid(7, 7)}"));
            await world.StartNodeAsync();
            client = await world.ConnectAsync();
            ProduceResponse next = await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "new")), 9);
            Assert.Equal(1, next.Responses[0].PartitionResponses[0].BaseOffset);
            Assert.Single(world.Machine.Disk.ListDirectories("/data"), static name =>
                name.StartsWith("t-0.", StringComparison.Ordinal) && name.EndsWith("-stray", StringComparison.Ordinal)
            );
        });

    [Fact]
    public void A_log_without_a_topic_id_gets_it_from_the_metadata() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            await world.StopNodeAsync();
            SimulatedDisk disk = world.Machine.Disk;
            string before = Text(disk);
            disk.DeleteFile("/data/t-0/partition.metadata");
            await world.StartNodeAsync();
            await world.StopNodeAsync();
            Assert.Equal(before, Text(disk));

            static string Text(SimulatedDisk disk) => Storage.Checkpoints.AtomicFile.Read(disk, "/data/t-0", "partition.metadata", 1000)!;
        });

    [Fact]
    public void No_log_is_treated_as_stray_while_the_metadata_log_is_replayed() =>
        NodeWorld.Run(async world =>
        {
            for (int i = 0; i < 20; i++)
                await world.CreateTopicAsync($"t{i}");
            world.Machine.Kill();
            await world.StartNodeAsync();
            Assert.All(Enumerable.Range(0, 20), i => Assert.Contains($"t{i}-0", world.Machine.Disk.ListDirectories("/data")));
            Assert.DoesNotContain(world.Machine.Disk.ListDirectories("/data"), static name =>
                name.EndsWith("-stray", StringComparison.Ordinal)
            );
        });
}
