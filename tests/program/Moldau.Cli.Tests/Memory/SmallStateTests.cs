using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Broker;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client.Admin;
using Moldau.Output;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Cli.Tests.Memory;

/// <summary>Runs the program with the heap of a container of 256 MiB, and more metadata and state than that holds.</summary>
[Trait("category", "long")]
public sealed partial class SmallStateTests(ITestOutputHelper output)
{
    private const int Producers = 4100,
        Groups = 8000;

    private static readonly List<ErrorCode> Accepted = [ErrorCode.None];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Two_hundred_clients_get_the_metadata_of_3000_partitions_at_once()
    {
        await using LimitedCluster cluster = await LimitedCluster.StartAsync(1, 256, hasServices: false, Token);
        await cluster.CreateAsync("wide", 3000, Token);
        await Task.WhenAll(
            Enumerable
                .Range(0, 200)
                .Select(async number =>
                {
                    using RawConnection client = await RawConnection.OpenAsync(cluster.Port, $"client-{number}", Token);
                    for (int i = 0; i < 2; i++)
                    {
                        MetadataResponse all = await client.AskAsync(new MetadataRequest { Topics = null }, 12, Token);
                        Assert.Equal(3000, all.Topics.Single(static topic => topic.Name == "wide").Partitions.Count);
                    }
                })
        );
        cluster.AssertUnharmed();
    }

    [Fact]
    public async Task A_flood_of_producers_is_refused_until_the_remedy_of_the_doctor_is_applied()
    {
        await using LimitedCluster cluster = await StartAsync(256);
        using RawConnection first = await RawConnection.OpenAsync(cluster.Port, "flood", Token);
        List<ProducerId> producers = await FloodWithProducersAsync(new StateLoads(first, Token));
        Assert.InRange(producers.Count, 500, 1000);
        await AssertReportedAsync(cluster, "producers", "producer.id.expiration.ms=");

        using RawConnection second = await RestartAsync(cluster, 256);
        var loads = new StateLoads(second, Token);
        Assert.Equal(Accepted, await loads.ProduceAsync(producers[0], sequence: 1));
        Assert.Null(await loads.NewProducerAsync());

        // Recovered producers are idle since the last write to their segment, which was just now. A change causes only one check.
        await RunAsync(cluster, "config", "set", "cluster", "producer.id.expiration.ms=1");
        ProducerId? next = null;
        await Visit.UntilAsync(async () => (next = await loads.NewProducerAsync()) is not null);
        Assert.Equal(Accepted, await loads.ProduceAsync(next!.Value, sequence: 0));
        cluster.AssertUnharmed();
    }

    [Fact]
    public async Task A_flood_of_offsets_is_refused_until_groups_are_deleted()
    {
        await using LimitedCluster cluster = await StartAsync(256);
        using RawConnection first = await RawConnection.OpenAsync(cluster.Port, "flood", Token);
        Assert.InRange(await FloodWithOffsetsAsync(new StateLoads(first, Token)), 1000, 2000);
        await AssertReportedAsync(cluster, "groups", "group list");

        using RawConnection second = await RestartAsync(cluster, 256);
        var loads = new StateLoads(second, Token);
        await Visit.UntilAsync(loads.HasCoordinatorAsync);
        Assert.Equal(Accepted, await loads.CommitAsync("g0", 2));
        Assert.Equal([ErrorCode.CoordinatorLoadInProgress], await loads.CommitAsync("new", 1));
        await second.AskAsync(new DeleteGroupsRequest { GroupsNames = ["g1", "g2"] }, 2, Token);
        Assert.Equal(Accepted, await loads.CommitAsync("new", 1));
        cluster.AssertUnharmed();
    }

    [Theory]
    [InlineData("producers")]
    [InlineData("groups")]
    public async Task A_start_that_cannot_fit_names_its_state_and_sizes_that_suffice(string kind)
    {
        await using LimitedCluster cluster = await StartAsync(4096);
        using RawConnection first = await RawConnection.OpenAsync(cluster.Port, "flood", Token);
        var loads = new StateLoads(first, Token);
        if (kind == "groups")
            Assert.Equal(Groups, await FloodWithOffsetsAsync(loads));
        else
            Assert.Equal(Producers, (await FloodWithProducersAsync(loads)).Count);

        await cluster.RestartAsync(256);
        try
        {
            await Visit.UntilAsync(() => Task.FromResult(!cluster.Nodes[0].IsRunning));
            Assert.Equal(1, await cluster.Nodes[0].EndedAsync(Token));
        }
        finally
        {
            output.WriteLine(string.Join('\n', cluster.Lines));
        }

        Match need = Need().Matches(cluster.Nodes[0].Log)[^1];
        Assert.Equal(kind, need.Groups["kind"].Value);
        foreach (string size in (string[])["start", "accept"])
        {
            using RawConnection client = await RestartAsync(cluster, int.Parse(need.Groups[size].Value, CultureInfo.InvariantCulture));
            loads = new StateLoads(client, Token);
            await Visit.UntilAsync(loads.HasCoordinatorAsync);
            bool accepts =
                kind == "groups" ? await loads.CommitAsync("new", 1) is [ErrorCode.None] : await loads.NewProducerAsync() is not null;
            Assert.Equal(size == "accept", accepts);
            Assert.Equal(Accepted, await loads.CommitAsync("g0", 2));
            Assert.True(cluster.Nodes[0].IsRunning);
        }
    }

    [Fact]
    public void A_start_that_runs_out_of_memory_is_no_error_of_the_configuration() =>
        Assert.Equal(ExitCode.Failure, Failures.Explain(new NodeStartException("no memory", new InsufficientMemoryException()))?.Code);

    [GeneratedRegex(@"MiB \((?<kind>[a-z]+): .*?container of (?<start>\d+) MiB\) to start.*?container of (?<accept>\d+) MiB")]
    private static partial Regex Need();

    private static async Task<LimitedCluster> StartAsync(int containerMebibytes)
    {
        LimitedCluster cluster = await LimitedCluster.StartAsync(1, containerMebibytes, hasServices: false, Token);
        await cluster.CreateAsync(StateLoads.Topic, StateLoads.Partitions, Token);
        return cluster;
    }

    private static async Task<RawConnection> RestartAsync(LimitedCluster cluster, int containerMebibytes)
    {
        await cluster.RestartAsync(containerMebibytes);
        await cluster.Nodes[0].ServingAsync(Token);
        await Visit.UntilAsync(async () =>
            !(await cluster.OffsetsAsync(StateLoads.Topic, StateLoads.Partitions, OffsetSpec.Latest, Token)).Contains(-1)
        );
        return await RawConnection.OpenAsync(cluster.Port, "later", Token);
    }

    // Returns the producers that were accepted before the first refusal.
    private static async Task<List<ProducerId>> FloodWithProducersAsync(StateLoads loads)
    {
        List<ProducerId> accepted = [];
        while (accepted.Count < Producers && await loads.NewProducerAsync() is { } producer)
        {
            Assert.Equal(Accepted, await loads.ProduceAsync(producer, sequence: 0));
            accepted.Add(producer);
        }

        return accepted;
    }

    // Returns the number of groups that were accepted before the first refusal.
    private static async Task<int> FloodWithOffsetsAsync(StateLoads loads)
    {
        await Visit.UntilAsync(loads.HasCoordinatorAsync);
        int accepted = 0;
        while (accepted < Groups && await loads.CommitAsync($"g{accepted}", 1) is [ErrorCode.None])
            accepted++;
        return accepted;
    }

    private static async Task AssertReportedAsync(LimitedCluster cluster, string kind, string remedy)
    {
        cluster.AssertUnharmed();
        Assert.Contains(cluster.Lines, line => line.Contains($"No memory for more state of {kind}", StringComparison.Ordinal));
        string diagnosis = string.Join(
            ' ',
            (await RunAsync(cluster, "doctor")).Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
        );
        Assert.Contains($"The largest holder is {kind}", diagnosis, StringComparison.Ordinal);
        Assert.Contains(remedy, diagnosis, StringComparison.Ordinal);
    }

    private static async Task<string> RunAsync(LimitedCluster cluster, params string[] arguments) =>
        (await ChildProcess.RunAsync(MoldauCli.Executable, [.. arguments, "--bootstrap", cluster.Bootstrap], token: Token)).Output;
}
