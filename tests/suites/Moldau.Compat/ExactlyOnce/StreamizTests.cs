using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Tests an application of Streamiz with <c>EXACTLY_ONCE</c>, the program of the benchmark, through a rolling restart.</summary>
[Trait("category", "long")]
public sealed class StreamizTests
{
    private const string Application = "copier",
        Input = $"{Application}.lines",
        Output = $"{Application}.out";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_record_is_copied_once_through_a_rolling_restart(bool isKilled)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        string program = await BuildAsync(token);
        using var folder = new TemporaryFolder();
        var moldau = new MoldauProgram(MoldauProgram.BuiltExecutable());
        await using var cluster = new MovingCluster(moldau);
        await cluster.StartAsync(moldau, token);
        using IAdminClient admin = cluster.Client.Admin();
        await admin.CreateTopicsAsync([
            new() { Name = Input, NumPartitions = 1 },
            new TopicSpecification { Name = Output, NumPartitions = 1 },
        ]);
        using IProducer<byte[]?, byte[]?> producer = cluster.Client.ExactProducer();
        using var copied = new CommittedRecords(cluster.Client, Output, 1);
        await using var streamiz = new RunningProgram(
            ChildProcess.Describe(program, ["copy", Application, cluster.Bootstrap, folder.Path]),
            keepsInput: true
        );
        streamiz.Start();
        int written = 0;
        await CopyDuringAsync("all nodes run", Task.CompletedTask);

        for (int node = 0; node < MovingCluster.Size; node++)
        {
            await CopyDuringAsync($"node {node + 1} leaves", isKilled ? cluster.KillAsync(node) : cluster.StopAsync(node));
            await CopyDuringAsync(
                $"node {node + 1} returns",
                isKilled ? cluster.RestartAsync(node, token) : cluster.ReplaceAsync(node, moldau, token)
            );
        }

        Assert.False(streamiz.HasFailed, streamiz.Log);
        Assert.Equal(
            Enumerable.Range(1, written).Select(static number => $"{number}"),
            cluster.Client.ReadAll(Output).Select(static record => Encoding.UTF8.GetString(record.Message.Value))
        );

        async Task CopyDuringAsync(string state, Task change)
        {
            for (var pace = new PollPace(TimeSpan.FromMilliseconds(100)); !change.IsCompleted; await pace.PauseAsync(token))
                await ConfluentClient.ProduceAsync(producer, Input, [$"{++written}"]);
            await change;
            await ConfluentClient.ProduceAsync(producer, Input, [$"{++written}"]);
            long begun = TimeProvider.System.GetTimestamp();
            Assert.True(await copied.ReachAsync(written, Patience, token), $"{state}: {copied.Read.Count} of {written}\n{streamiz.Log}");
            TestContext.Current.TestOutputHelper!.WriteLine(
                $"{state}: caught up after {(long)TimeProvider.System.GetElapsedTime(begun).TotalMilliseconds} ms"
            );
        }
    }

    // The project is not in the solution, so that other builds need none of its packages.
    private static async Task<string> BuildAsync(CancellationToken token)
    {
        string project = Path.Join(RepositoryFolder.Root, "bench", "Streams", "Streamiz");
        Finished built = await ChildProcess.RunAsync(
            "dotnet",
            ["build", project, "-c", "Release", "--disable-build-servers"],
            timeout: TimeSpan.FromMinutes(10),
            token: token
        );
        built.Succeeded();
        return Path.Join(project, "bin", "Release", "net11.0", "StreamizQueries");
    }
}
