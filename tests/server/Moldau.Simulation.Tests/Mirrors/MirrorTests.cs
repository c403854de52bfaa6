using System.Collections.Concurrent;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Tests a mirror between two clusters. <c>MOLDAU_SEEDS</c> or <c>MOLDAU_MINUTES</c> sets the number of seeds.</summary>
public sealed class MirrorTests
{
    [Fact]
    public void A_mirror_has_the_records_of_its_source_or_reports_what_it_lacks()
    {
        ConcurrentBag<string> seen = [];
        int seeds = Math.Max(1, NodeTests.SeedCount / 6);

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
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "mirror")}");
        Assert.True(failures.Count == 0, $"{summary}:{Environment.NewLine}{string.Join(Environment.NewLine, lines)}");

        void Play(ulong seed)
        {
            foreach (string each in MirrorScenario.Play(seed, Lie.None).Seen)
                seen.Add(each);
        }
    }

    // The source is trimmed within a segment that has an aborted transaction, and loses power.
    [Fact]
    [Trait("category", "long")]
    public void A_crash_after_a_trim_is_not_reported_as_a_damaged_transaction_index() => MirrorScenario.Play(3099, Lie.None);

    // A fetch is in flight while a failover aborts a transaction at its offset.
    [Fact]
    [Trait("category", "long")]
    public void A_late_response_is_not_compared_with_the_marker_of_a_failover() => MirrorScenario.Play(100111, Lie.None);

    [Fact]
    [Trait("category", "long")]
    public void A_stop_is_continued_although_the_worker_has_missed_that_it_is_recorded() => MirrorScenario.Play(800039, Lie.None);

    [Theory]
    [Trait("category", "long")]
    [InlineData("missed-truncation", 326)]
    [InlineData("missing-record", 2)]
    [InlineData("missing-marker", 1)]
    [InlineData("missing-tombstone", 208)]
    [InlineData("colliding-producer", 31)]
    [InlineData("wrong-offset", 2)]
    [InlineData("early-offset", 201)]
    public void Each_injected_bug_is_detected(string name, ulong kept) =>
        LieSearch.Find(MirrorLies.All.Single(lie => lie.Name == name), kept, static (seed, lie) => MirrorScenario.Play(seed, lie));

    [Fact]
    [Trait("category", "long")]
    public void The_same_seed_has_the_same_course() =>
        Assert.Equal(MirrorScenario.Play(1, Lie.None).Hash, MirrorScenario.Play(1, Lie.None).Hash);
}
