using System.Collections.Concurrent;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Voters;

/// <summary>Tests the guards of the controller against an operator. <c>MOLDAU_SEEDS</c> or <c>MOLDAU_MINUTES</c> sets the number of seeds.</summary>
public sealed class VoterTests
{
    [Fact]
    public void No_change_of_the_voters_ends_the_quorum()
    {
        ConcurrentBag<string> seen = [];

        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), Play)
            : (NodeTests.SeedCount / 2, Seeds.PlayAll(NodeTests.FirstSeed, NodeTests.SeedCount / 2, Play));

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
}
