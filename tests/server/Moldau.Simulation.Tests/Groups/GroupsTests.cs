using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Groups;

/// <summary>The seeds of groups, which every build plays. <c>MOLDAU_SEEDS</c> sets how many.</summary>
public sealed class GroupsTests
{
    [Fact]
    public void Groups_of_all_kinds_keep_their_promises_and_settle()
    {
        SortedDictionary<ulong, Exception> failures = Seeds.PlayAll(NodeTests.FirstSeed, NodeTests.SeedCount / 2, static seed =>
            GroupsScenario.Play(seed)
        );
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "groups")}");
        Assert.True(failures.Count == 0, string.Join(Environment.NewLine, lines));
    }

    /// <summary>Plays seeds that have found a fault.</summary>
    [Theory]
    [Trait("category", "long")]
    [InlineData(10322)] // an acceptance after the last lock had expired was confirmed before the end of the record was written
    [InlineData(18196)] // a start offset that the next leader had passed at its load was not written
    [InlineData(21094)] // a static member restarted between the rounds of a cooperative rebalance
    [InlineData(46426)] // a classic member of a consumer group whose JoinGroup was committed late had no session timeout
    public void Seeds_with_known_faults_pass(ulong seed) => GroupsScenario.Play(seed);

    [Fact]
    public void The_same_seed_gives_groups_the_same_trace()
    {
        for (ulong seed = 1; seed <= 3; seed++)
            Assert.Equal(GroupsScenario.Play(seed), GroupsScenario.Play(seed));
    }

    /// <summary>Proves that the checks notice broken promises. Each lie has the seed that finds it.</summary>
    [Theory]
    [InlineData("shared-partitions", 2)]
    [InlineData("shared-tasks", 1)]
    [InlineData("earlier-epochs", 2)]
    [InlineData("unheard-revocations", 11)]
    [InlineData("earlier-offsets", 1)]
    [InlineData("lost-acceptances", 2)]
    [InlineData("accepted-releases", 212)]
    [InlineData("shared-records", 207)]
    [InlineData("endless-deliveries", 2)]
    [Trait("category", "long")]
    public void Each_injected_bug_is_detected(string name, ulong kept) =>
        LieSearch.Find(GroupLies.All.Single(lie => lie.Name == name), kept, static (seed, lie) => GroupsScenario.Play(seed, lie));
}
