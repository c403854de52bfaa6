using Moldau.Broker.Node;
using Moldau.Broker.Quorum.Membership;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Node;

/// <summary>Starts on log directories that were formatted by Apache Kafka.</summary>
public sealed class AdoptionTests
{
    private const string ClusterId = "MkU3OEVBNTcwNTJENDM2Qg";

    // bootstrap.checkpoint from the storage tool of Kafka 4.3, with --release-version 4.2 and --add-scram for alice.
    private const string Bootstrap =
        "AAAAAAAAAAAAAABHAAAAAAIGsgnVACAAAAAAAAABopQgJ3QAAAGilCAndP//////////////////AAAAASoAAAAIAAAAAxYAAAAAAAAAAAAAAAAAAAAAAAAAAQAAAWUAAAAAAr3xwm4AAAAAAAYAAAGilCAppQAAAaKUICml"
        + "//////////////////8AAAAHOgAAAAEuAQwAEW1ldGFkYXRhLnZlcnNpb24AHQAAWgAAAgFOAQwAIWVsaWdpYmxlLmxlYWRlci5yZXBsaWNhcy52ZXJzaW9uAAEAADQAAAQBKAEMAA5ncm91cC52ZXJzaW9uAAEAADQAAAYB"
        + "KAEMAA5zaGFyZS52ZXJzaW9uAAEAADgAAAgBLAEMABBzdHJlYW1zLnZlcnNpb24AAQAAQAAACgE0AQwAFHRyYW5zYWN0aW9uLnZlcnNpb24AAgAA5AEAAAwB1gEBCwAGYWxpY2UBGjhubzN5aDkyMHZrNmY1ZGRpcmlyZTBq"
        + "cGgh3THZmHADqu6XZlYRej5sc3OE++oU0Pf1ZkT7T7yzaYEhrRrmyaHAobez7Dk6tvx80CKr3EZfuzcH+loSEZxC9GUAABAAAAAAAAAAAAAACAAAAD8AAAAAAkXHNbwAIAAAAAAAAAGilCApxwAAAaKUICnH////////////"
        + "//////8AAAABGgAAAAgAAAAEBgAAAAA=";

    private static readonly (string, string)[] StaticVoters =
    [
        ("process.roles", "broker,controller"),
        ("listeners", "PLAINTEXT://node:9092,CONTROLLER://node:9093"),
        ("controller.listener.names", "CONTROLLER"),
        ("controller.quorum.voters", "1@node:9093"),
    ];

    /// <summary>Prepares the files of a formatted directory and runs a scenario that starts nodes on it.</summary>
    private static void Adopt(Action<IFileSystem> prepare, Func<NodeWorld, Task> scenario) =>
        NodeWorld.Prepare(world =>
        {
            IFileSystem files = world.Machine.Start().Files;
            files.CreateDirectory("/data");
            prepare(files);
            return scenario(world);
        });

    private static void Write(IFileSystem files, string path, byte[] content)
    {
        using IFile file = files.Open(path, FileOpen.CreateEmpty);
        file.Write(0, content);
    }

    [Fact]
    public void A_node_with_static_voters_can_be_restarted() =>
        NodeWorld.Prepare(async world =>
        {
            for (int i = 0; i < 3; i++)
            {
                await world.StartNodeAsync(StaticVoters);
                Assert.Equal((short)0, world.Node.Services.Raft.Status.KRaftVersion);
                await world.CreateTopicAsync($"t{i}");
                await world.StopNodeAsync();
            }
        });

    [Fact]
    public void A_new_cluster_has_the_features_and_credentials_of_the_bootstrap_checkpoint() =>
        Adopt(
            files =>
            {
                new MetaProperties(ClusterId, (BrokerId)1, null).Write(files, "/data");
                Write(files, "/data/bootstrap.checkpoint", Convert.FromBase64String(Bootstrap));
            },
            async world =>
            {
                await world.StartNodeAsync(StaticVoters);
                Assert.Equal((short)29, world.Node.Services.Metadata.Image.Features.MetadataVersion?.Level);
                Assert.Equal((short)2, world.Node.Services.Metadata.Image.Features.Level("transaction.version"));
                Assert.Single(world.Node.Services.Metadata.Image.Scram.Credentials);
            }
        );

    [Fact]
    public void A_directory_without_a_directory_id_gets_a_permanent_one() =>
        Adopt(
            files => new MetaProperties(ClusterId, (BrokerId)1, null).Write(files, "/data"),
            async world =>
            {
                await world.StartNodeAsync(StaticVoters);
                Uuid? id = MetaProperties.Read(world.Machine.Process!.Files, "/data")!.DirectoryId;
                Assert.NotNull(id);
                Assert.Equal(MetadataVersion.Latest, world.Node.Services.Metadata.Image.Features.MetadataVersion);
                await world.StopNodeAsync();
                await world.StartNodeAsync(StaticVoters);
                Assert.Equal(id, MetaProperties.Read(world.Machine.Process!.Files, "/data")!.DirectoryId);
                Assert.Equal(id, Assert.Single(world.Node.Services.Store.Directories).Id);
            }
        );

    [Fact]
    public void A_metadata_log_outside_of_the_metadata_log_directory_prevents_the_start() =>
        NodeWorld.Prepare(async world =>
        {
            await world.StartNodeAsync(("log.dirs", "/data,/more"));
            await world.StopNodeAsync();
            NodeOptions swapped = NodeOptions.Parse(new Dictionary<string, string> { ["node.id"] = "1", ["log.dirs"] = "/more,/data" });
            NodeStartException refused = await Assert.ThrowsAsync<NodeStartException>(() =>
                NodeIdentity.OpenAsync(swapped, world.Machine.Process!.Files, world.Scheduler, static () =>
                    Task.FromResult<FoundCluster?>(null)
                )
            );
            Assert.Contains("metadata.log.dir", refused.Message);
        });
}
