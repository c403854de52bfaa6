using System.Collections.Concurrent;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>The seeds of nodes whose files go back in time. <c>MOLDAU_SEEDS</c> or <c>MOLDAU_MINUTES</c> sets how many.</summary>
public sealed class RewindTests
{
    [Fact]
    public void No_node_goes_on_with_an_earlier_state_while_a_later_one_is_recorded()
    {
        ConcurrentBag<string> rounds = [];
        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), Play)
            : (NodeTests.SeedCount / 10, Seeds.PlayAll(NodeTests.FirstSeed, NodeTests.SeedCount / 10, Play));
        string summary = $"{failures.Count} of {count} seeds from {NodeTests.FirstSeed} fail";
        IEnumerable<string> outcomes = rounds
            .CountBy(static round => round)
            .Select(static each => $"{each.Key} {each.Value}")
            .Order(StringComparer.Ordinal);
        TestContext.Current.TestOutputHelper?.WriteLine($"{summary}. Rounds: {string.Join(", ", outcomes)}");
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "rewind")}");
        Assert.True(failures.Count == 0, $"{summary}:{Environment.NewLine}{string.Join(Environment.NewLine, lines)}");

        void Play(ulong seed)
        {
            foreach (string round in RewindScenario.Play(seed, Lie.None).Rounds)
                rounds.Add(round);
        }
    }

    [Theory]
    [Trait("category", "long")]
    [InlineData(700022)] // A leader's folder was from before an epoch began, and it had the other replicas truncated.
    [InlineData(700111)]
    [InlineData(800099)] // A snapshot of the last leader led although it could not copy the committed records of a compacted log.
    [InlineData(900054)] // A leader's folder was from before a trim, and it reported the deleted records as lost.
    [InlineData(1020102)] // A voter that had forgotten its vote elected a second leader for an epoch, and the third voter waited for good.
    [InlineData(1020212)] // The last leader had a snapshot of one directory, and gave up on brokers that were about to answer.
    [InlineData(1020524)] // A leader's folder was from before a trim to the start of a segment, and the deleted records were back.
    [InlineData(1030056)] // All nodes were snapshots, and a follower without a later round of its own became the leader.
    [InlineData(1040432)] // All nodes were snapshots, and one without a later round of its own saved its older settings before the others looked.
    [InlineData(1544812)] // The operator left a new disk an observer, so that the loss of the next voter stopped the quorum.
    [InlineData(1920069)] // A snapshot from before a trim got the later records from a replica, but not its log start.
    [InlineData(1945187)] // A snapshot from before a topic was created led it with a new, empty log.
    [InlineData(2010034)] // A follower missed a tombstone, because the high watermark of its leader was from before a crash.
    [InlineData(2175481)] // A snapshot of the last broker in the ISR was from before a trim, of which only the other replicas knew.
    public void A_seed_that_has_found_a_fault_passes(ulong seed) => Assert.NotEmpty(RewindScenario.Play(seed, Lie.None).Rounds);

    [Fact]
    [Trait("category", "full")]
    public void Each_remedy_works_for_nodes_that_have_gone_back_behind_their_backup()
    {
        HashSet<string> unplayed =
        [
            .. from nodes in (int[])[1, 3]
            from remedy in (string[])["whole", "latest put back", "loss accepted", "given up", "restored"]
            select $"all disks with a backup on {nodes}: {remedy}",
        ];
        foreach (int seed in Enumerable.Range(1, 400).Select(static each => 8 * each).TakeWhile(_ => unplayed.Count > 0))
            unplayed.ExceptWith(BackedUpRewindScenario.Play((ulong)seed, Lie.None).Rounds);
        Assert.Empty(unplayed);
    }

    [Fact]
    [Trait("category", "full")]
    public void The_latest_directories_are_refused_in_turn_if_followers_have_taken_producer_ids_on_their_copies() =>
        Assert.Contains(
            Enumerable
                .Range(1, 40)
                .SelectMany(static seed => BackedUpRewindScenario.Play((ulong)seed, Lie.None, putsBackLate: true).Rounds),
            static round => round.EndsWith("latest put back, and the backup given up", StringComparison.Ordinal)
        );

    [Fact]
    public void The_same_seed_rewinds_in_the_same_way() =>
        Assert.Equal(RewindScenario.Play(1, Lie.None).Hash, RewindScenario.Play(1, Lie.None).Hash);

    /// <summary>Proves that the checks notice a node that ignores its witnesses. Each lie has the seed that finds it.</summary>
    [Theory]
    [Trait("category", "full")]
    [InlineData("no-promises", 2)]
    [InlineData("no-watermarks", 1)]
    [InlineData("no-unused", 1)]
    [InlineData("no-manifest", 1)]
    [InlineData("no-backup", 8)]
    public void Each_injected_bug_is_detected(string name, ulong kept)
    {
        Lie planted = RewindLies.All.Single(lie => lie.Name == name);
        ulong found = LieSearch.Find(planted, kept, static (seed, lie) => RewindScenario.Play(seed, lie)).Seed;
        // A lie also selects the kind of round, which has to pass with the witness.
        if (planted.LatestFile is not null)
            BackedUpRewindScenario.Play(found, Lie.None);
        else if (planted.Disk != DiskLie.None)
            RewindScenario.Play(found, planted with { Disk = DiskLie.None });
    }
}
