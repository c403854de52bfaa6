using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Tests.Directories;

/// <summary>Runs a node with two log directories, of which the first contains the metadata log, and a client.</summary>
internal sealed class DirectoryScenario(NodeWorld world)
{
    public const string First = "/data",
        Second = "/more";

    private static readonly (string, string) TwoDirectories = ("log.dirs", $"{First},{Second}");

    public NodeWorld World => world;

    public RawClient Client { get; private set; } = null!;

    /// <summary>Runs a scenario with topic <c>t</c>, whose four partitions have one record each. Each directory has two of them.</summary>
    public static void Play(Func<DirectoryScenario, Task> scenario, params (string Key, string Value)[] settings) =>
        NodeWorld.Run(
            async world =>
            {
                var play = new DirectoryScenario(world) { Client = await world.ConnectAsync() };
                await world.CreateTopicAsync("t", 4);
                for (int partition = 0; partition < 4; partition++)
                    Assert.Equal(ErrorCode.None, await play.ProduceAsync(partition, "a"));
                await play.AssignedAsync();
                await scenario(play);
            },
            [TwoDirectories, .. settings]
        );

    /// <summary>Restarts the node and reconnects the client.</summary>
    public async Task RestartAsync(params (string Key, string Value)[] settings)
    {
        await world.StartNodeAsync([TwoDirectories, .. settings]);
        Client = await world.ConnectAsync();
        await AssignedAsync();
    }

    /// <summary>Returns the log directory of a partition; empty if it is not hosted.</summary>
    public string DirectoryOf(int partition) =>
        world.Node.Services.Partitions.TryGet("t", partition, out var hosted) ? hosted.Log.Directory.Path : "";

    /// <summary>Returns a partition whose log is in the given directory.</summary>
    public int PartitionIn(string directory) => Enumerable.Range(0, 4).First(partition => DirectoryOf(partition) == directory);

    /// <summary>Returns the metadata of a partition.</summary>
    public PartitionRegistration Registration(int partition) => world.Node.Services.Metadata.Image.Topics.Find("t")!.Partition(partition)!;

    /// <summary>Waits until the metadata satisfies a condition.</summary>
    public Task UntilAsync(Func<MetadataImage, bool> holds) => world.Node.Services.Metadata.WaitUntilAsync(holds);

    /// <summary>Waits until the metadata has the directories of all replicas.</summary>
    public Task AssignedAsync() =>
        UntilAsync(image =>
            image.Topics.Find("t")!.Partitions.Values.All(partition => partition.DirectoryOf(1) != Uuid.UnassignedDirectory)
        );

    public async Task<ErrorCode> ProduceAsync(int partition, string value) =>
        (ErrorCode)
            (await Client.AskAsync(Batches.Produce("t", partition, Batches.Of(world.Now(), value)), 9))
                .Responses[0]
                .PartitionResponses[0]
                .ErrorCode;

    public async Task<(ErrorCode Error, List<string> Values)> FetchAsync(int partition)
    {
        FetchResponse.PartitionData answer = (await Client.AskAsync(Batches.Fetch("t", partition, 0), 11)).Responses[0].Partitions[0];
        return ((ErrorCode)answer.ErrorCode, answer.ErrorCode == 0 ? Batches.Values(answer.Records) : []);
    }

    public async Task<DescribeLogDirsResponse.DescribeLogDirsResult> DescribeAsync(string directory, short version = 5)
    {
        DescribeLogDirsResponse response = await Client.AskAsync(new DescribeLogDirsRequest { Topics = null }, version);
        return response.Results.Single(result => result.LogDir == directory);
    }

    /// <summary>Lets all writes and flushes in a directory fail.</summary>
    public void Break(string directory, DiskFailure failure = DiskFailure.Io) =>
        world.Machine.Disk.Faults.Rule = operation =>
            operation.Path.StartsWith(directory, StringComparison.Ordinal) && operation.Kind != Simulation.Disk.DiskOperationKind.Read
                ? failure
                : null;
}
