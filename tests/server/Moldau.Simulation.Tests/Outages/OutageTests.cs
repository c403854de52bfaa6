using System.Collections.Concurrent;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Outages;

/// <summary>Tests clusters of which only a part fails. <c>MOLDAU_SEEDS</c> or <c>MOLDAU_MINUTES</c> sets the number of seeds.</summary>
public sealed class OutageTests
{
    private const string Broker = SimulatedCluster.Broker,
        Controller = SimulatedCluster.Controller,
        Both = SimulatedCluster.Both;

    [Fact]
    public void Clients_work_without_controllers_and_whenever_the_cluster_is_healthy()
    {
        ConcurrentBag<string> seen = [];
        int seeds = Math.Max(1, NodeTests.SeedCount / 20);

        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), Play)
            : (seeds, Seeds.PlayAll(NodeTests.FirstSeed, seeds, Play));

        string summary = $"{failures.Count} of {count} seeds from {NodeTests.FirstSeed} fail";
        IEnumerable<string> counts = seen.CountBy(static each => each)
            .Select(static each => $"{each.Key}: {each.Value}")
            .Order(StringComparer.Ordinal);
        TestContext.Current.TestOutputHelper?.WriteLine($"{summary}. {string.Join("; ", counts)}");
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "outage")}");
        Assert.True(failures.Count == 0, $"{summary}:{Environment.NewLine}{string.Join(Environment.NewLine, lines)}");

        void Play(ulong seed)
        {
            foreach (string each in OutageScenario.Play(seed).Seen)
                seen.Add(each);
        }
    }

    [Fact]
    [Trait("category", "long")]
    public void The_same_seed_has_the_same_outages() => Assert.Equal(OutageScenario.Play(1).Hash, OutageScenario.Play(1).Hash);

    // Few of the other seeds have this outage.
    [Fact]
    [Trait("category", "long")]
    public void A_sole_controller_without_its_listener_leaves_its_own_broker_serving()
    {
        (IReadOnlyList<string>, OutageKind) outage = ([Both, Broker, Broker], OutageKind.NoControllers);
        string[] seen = [.. Enumerable.Range(1, 20).SelectMany(seed => OutageScenario.Play((ulong)seed, only: outage).Seen)];
        Assert.Contains("NoControllers, one broker left", seen);
    }

    [Fact]
    public void An_isr_that_confirms_nothing_is_found() =>
        AssertFound(
            "cannot join a group and fetch its offsets",
            ([Controller, Broker, Broker, Broker], OutageKind.NoControllers),
            new MessageLie(ApiKey.OffsetForLeaderEpoch) { Asked = static request => ((OffsetForLeaderEpochRequest)request).Topics.Clear() }
        );

    [Fact]
    public void Offsets_that_nobody_confirms_are_found() =>
        AssertFound(
            "was acknowledged, and",
            ([Both, Both, Both], OutageKind.CutOffBrokers),
            new MessageLie(ApiKey.OffsetFetch) { Asked = static request => ((OffsetFetchRequest)request).RequireStable = false },
            OutageScenario.OfOffsets
        );

    [Fact]
    public void A_registry_that_is_told_an_old_end_is_found()
    {
        int answers = 0;
        var lie = new MessageLie(ApiKey.ListOffsets)
        {
            Answered = (request, response) =>
            {
                if (((ListOffsetsRequest)request).IsolationLevel == 0 || ++answers % 2 == 0)
                    return;
                foreach (var topic in ((ListOffsetsResponse)response).Topics.Where(static topic => topic.Name == "_schemas"))
                    topic.Partitions[0].Offset = Math.Min(topic.Partitions[0].Offset, 0);
            },
        };
        AssertFound("a registry denies the id", ([Both, Both, Both], OutageKind.CutOffBrokers), lie);
    }

    // Nobody confirms the end of a log for a replica. Few seeds register a schema before the replaced leader gives way.
    [Fact]
    [Trait("category", "long")]
    public void A_registry_that_relies_on_a_replaced_leader_is_found() =>
        AssertFound(
            "a registry denies the id",
            ([Both, Both, Both], OutageKind.CutOffBrokers),
            new MessageLie(ApiKey.ListOffsets) { Asked = static request => ((ListOffsetsRequest)request).ReplicaId = 0 },
            OutageScenario.OfSchemas
        );

    [Fact]
    public void A_status_that_does_not_ask_the_brokers_for_each_other_is_found() =>
        AssertFound(
            "with a healthy status",
            ([Both, Both, Both], OutageKind.ClosedListener),
            new MessageLie(ApiKey.DescribeCluster)
            {
                Answered = static (_, response) => ((DescribeClusterResponse)response).UnknownTags = null,
            }
        );

    // No seed is kept, because the first few find most of these bugs. They are played one at a time.
    private static void AssertFound(string finding, (IReadOnlyList<string>, OutageKind) outage, MessageLie lie, Partition? aim = null)
    {
        (ulong Seed, Exception Failure)? found = null;
        for (ulong next = 1; next <= 100 && found is null; next++)
            found = Seeds.PlayUntilFailure(next, 1, seed => OutageScenario.Play(seed, only: outage, lie: lie, aim: aim));
        TestContext.Current.TestOutputHelper?.WriteLine($"{found?.Failure.Message}");
        Assert.Contains(finding, found?.Failure.Message, StringComparison.Ordinal);
    }
}
