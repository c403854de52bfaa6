using Moldau.Processes;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Rewinds;

namespace Moldau.Simulation.Tests.Faults;

/// <summary>Plays each row of the fault model once, or for <c>MOLDAU_MINUTES</c>. With <c>MOLDAU_WRITE_DOCS=1</c> it updates the table.</summary>
public sealed class FaultModelTests
{
    private static readonly string[] Dedicated = [SimulatedCluster.Controller, SimulatedCluster.Broker, SimulatedCluster.Broker];
    private static readonly string[] ThreeDedicated = [SimulatedCluster.Controller, SimulatedCluster.Controller, .. Dedicated];

    [Fact]
    public void A_minute_after_each_fault_the_cluster_serves_and_has_lost_nothing()
    {
        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), Play)
            : (FaultModel.Played.Count, Seeds.PlayAll(NodeTests.FirstSeed, FaultModel.Played.Count, Play));
        string summary = $"{failures.Count} of {count} seeds from {NodeTests.FirstSeed} fail";
        TestContext.Current.TestOutputHelper?.WriteLine(summary);
        IEnumerable<string> lines =
            from failure in failures.Take(20)
            select $"{FaultScenario.FaultOf(failure.Key).Description}: {failure.Value.Message}\n  {Replay.Command(failure.Key, "faults")}";
        Assert.True(failures.Count == 0, string.Join('\n', lines.Prepend(summary)));

        static void Play(ulong seed) => FaultScenario.Play(seed);
    }

    [Fact]
    public void Brokers_drop_the_no_ops_that_an_earlier_snapshot_of_their_controller_lacks()
    {
        List<string> warnings = [];
        FaultScenario.Play(1, RestoreAsync, Dedicated);
        Assert.Single(warnings, static line => line.Contains("The records change nothing, and are dropped", StringComparison.Ordinal));

        Task RestoreAsync(FaultScenario run)
        {
            run.Cluster[3].Reports.Warned = warnings.Add;
            return new StaggeredSnapshots(run, [1, 2, 3]).RestoreIdleAsync();
        }
    }

    [Theory]
    [InlineData(new[] { 1, 2, 3 }, 2)]
    [InlineData(new[] { 2, 3, 1 }, 0)]
    public void Brokers_list_the_changes_that_their_controller_lacks_unless_its_snapshot_is_the_last(int[] order, int refusals)
    {
        StaggeredSnapshots snapshots = null!;
        FaultScenario.Play(1, run => (snapshots = new(run, order)).RestoreBusyAsync(), Dedicated);
        Assert.Equal(refusals, snapshots.Refusals.Count);
        Assert.All(snapshots.Refusals.Values, static each => Assert.Contains("topic after1 created", each, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public void A_new_disk_with_a_part_of_the_metadata_and_a_voter_that_lags_elect_no_leader(bool isAhead, bool cutsPower) =>
        FaultScenario.Play(1, run => new ReplacedVoter(run, isAhead, cutsPower).PlayAsync(), Remedies.Three, isDynamic: false);

    [Fact]
    public void An_initial_voter_with_a_new_disk_elects_no_leader_with_a_voter_that_returns_late() =>
        FaultScenario.Play(
            1,
            static run => new ReplacedVoter(run, isAhead: true, cutsPower: true) { IsApart = true }.PlayAsync(),
            ThreeDedicated,
            isDynamic: true
        );

    [Fact]
    public void A_node_that_needs_an_operator_fails_the_check()
    {
        SimulationException found = Assert.Throws<SimulationException>(static () =>
            FaultScenario.Play(1, static run => run.Cluster.KillAsync(3), Dedicated)
        );
        Assert.Contains("60 s after the fault, node3 does not serve", found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_promise_is_simulated_and_the_manual_has_the_table()
    {
        Assert.All(FaultModel.All, static fault => Assert.Equal(fault.Promise == Promise.Outside, fault is { Play: null, Tests: null }));
        string path = Path.Join(RepositoryFolder.Root, "docs", "reference", "fault-model.md"),
            page = File.ReadAllText(path).ReplaceLineEndings("\n"),
            expected = page.Split("| Promise |")[0] + FaultModel.Table;
        if (Environment.GetEnvironmentVariable("MOLDAU_WRITE_DOCS") == "1")
            File.WriteAllText(path, page = expected);
        Assert.True(page == expected, $"{path} is out of date: run this test with MOLDAU_WRITE_DOCS=1");
    }
}
