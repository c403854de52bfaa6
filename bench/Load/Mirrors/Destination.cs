using System.Diagnostics;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Load.Mirrors;

/// <summary>Represents a new Moldau node that gets the copies.</summary>
internal sealed class Destination(MoldauProgram program, string source) : TemporaryNode
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(2);

    private KafkaClient? client;

    public KafkaClient Client => client ??= KafkaClient.Create(ClientOptions.For(Node.Setup.Bootstrap));

    /// <summary>Starts the node, with the heap of a container if its size is given.</summary>
    public Task StartAsync(long? containerBytes = null) =>
        LaunchAsync(new Dictionary<string, string>(), containerBytes is { } bytes ? new ContainedProgram(program, bytes) : program);

    /// <summary>Creates the mirror.</summary>
    public Task MirrorAsync(string topics) => RunAsync("create", "--from", source, "--topics", topics);

    /// <summary>Runs a command of <c>moldau mirror</c>, which must succeed.</summary>
    public async Task RunAsync(string verb, params string[] options) =>
        (
            await ChildProcess.RunAsync(
                program.Executable,
                ["mirror", verb, "bench", "--bootstrap", Node.Setup.Bootstrap, .. options],
                timeout: LongestWait
            )
        ).Succeeded();

    /// <summary>Waits until the topics have at least a number of records here, and returns how many they have.</summary>
    public async Task<long> UntilAsync(IReadOnlyList<(string Name, int Partitions)> topics, long records)
    {
        TopicPartition[] all =
        [
            .. topics.SelectMany(static topic => Enumerable.Range(0, topic.Partitions).Select(i => new TopicPartition(topic.Name, i))),
        ];
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(Math.Max(20, all.Length / 10)));
        var watch = Stopwatch.StartNew();
        while ((await Client.Admin.Topics.ListAsync()).Count(each => topics.Any(topic => topic.Name == each.Name)) < topics.Count)
            await PauseAsync("topics");
        while (true)
        {
            long here = (await Client.Admin.Partitions.ListOffsetsAsync(all, OffsetSpec.Latest)).Sum(static end => Math.Max(0, end.Offset));
            if (here >= records)
                return here;
            await PauseAsync($"{records - here} records");
        }

        async Task PauseAsync(string missing)
        {
            if (watch.Elapsed > LongestWait)
                throw new ProgramFailedException($"the copy still lacks {missing}:\n{Node.Log}");
            await pace.WaitForNextTickAsync();
        }
    }

    public override async ValueTask DisposeAsync()
    {
        if (client is not null)
            await client.DisposeAsync();
        await base.DisposeAsync();
    }

    // In a container, the runtime limits the heap to three quarters of the memory.
    private sealed class ContainedProgram(MoldauProgram inner, long containerBytes) : NodeProgram
    {
        public override string Name => inner.Name;

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => inner.PrepareAsync(setup, token);

        public override ProcessStartInfo Start(NodeSetup setup)
        {
            ProcessStartInfo start = inner.Start(setup);
            start.Environment["DOTNET_GCHeapHardLimit"] = $"{containerBytes / 4 * 3:X}";
            return start;
        }
    }
}
