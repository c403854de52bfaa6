using System.Collections.Concurrent;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Voters;

/// <summary>Tests the controller against an operator. <c>MOLDAU_SEEDS</c> or <c>MOLDAU_MINUTES</c> sets the number of seeds.</summary>
public sealed class VoterTests
{
    [Fact]
    public void No_change_of_the_voters_ends_the_quorum()
    {
        ConcurrentBag<string> seen = [];

        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), Play)
            : (NodeTests.SeedCount / 10, Seeds.PlayAll(NodeTests.FirstSeed, NodeTests.SeedCount / 10, Play));

        string summary = $"{failures.Count} of {count} seeds from {NodeTests.FirstSeed} fail";
        IEnumerable<string> counts = seen.CountBy(static each => each)
            .Select(static each => $"{each.Key}: {each.Value}")
            .Order(StringComparer.Ordinal);
        TestContext.Current.TestOutputHelper?.WriteLine($"{summary}. {string.Join("; ", counts)}");
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "voters")}");
        Assert.True(failures.Count == 0, $"{summary}:{Environment.NewLine}{string.Join(Environment.NewLine, lines)}");
        Assert.True(count < 20 || seen.Contains("removes a voter after a fault: InvalidRequest"), "no seed has needed the guard");

        void Play(ulong seed)
        {
            foreach (string each in VoterScenario.Play(seed).Seen)
                seen.Add(each);
        }
    }

    [Fact]
    public void A_leader_that_overlooks_failed_voters_is_found() =>
        AssertFound("the quorum does not commit", static seed => VoterScenario.Play(seed, hidesFaults: true));

    [Fact]
    public void A_controller_that_answers_for_another_node_is_found()
    {
        var lie = new MessageLie(ApiKey.BeginQuorumEpoch) { Asked = static request => ((BeginQuorumEpochRequest)request).VoterId = -1 };
        AssertFound("at the address of a voter is answered with None", seed => VoterScenario.Play(seed, lie: lie));
    }

    // No seed is kept, because each change of a node's scheduling would shift it.
    private static void AssertFound(string finding, Action<ulong> play) =>
        Assert.Contains(finding, Seeds.PlayUntilFailure(1, 60, play)?.Failure.Message, StringComparison.Ordinal);
}
