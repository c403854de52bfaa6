using System.Collections.Concurrent;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>
/// The seeds of clusters with damaged files, which every build plays. <c>MOLDAU_SEEDS</c> or <c>MOLDAU_MINUTES</c> sets how many.
/// </summary>
public sealed class CorruptionTests
{
    [Fact]
    public void A_cluster_repairs_damaged_files_and_loses_nothing_acknowledged() => PlaySeeds(isStrict: false);

    [Fact]
    public void With_strict_recovery_that_holds_for_the_last_writes_too() => PlaySeeds(isStrict: true);

    [Fact]
    public void The_same_seed_damages_and_repairs_in_the_same_way()
    {
        CorruptionOutcome first = CorruptionScenario.Play(1, Lie.None);
        Assert.Equal(first.Hash, CorruptionScenario.Play(1, Lie.None).Hash);
        Assert.True(first is { Struck.Count: > 0, Reports: > 0 }, $"{first}");
    }

    [Fact]
    [Trait("category", "long")]
    public void A_lowered_epoch_in_the_last_batch_truncates_no_committed_record() => CorruptionScenario.Play(111, Lie.None);

    [Fact]
    [Trait("category", "long")]
    public void A_batch_whose_base_offset_is_in_a_zeroed_sector_is_not_served() => CorruptionScenario.Play(128, Lie.None);

    [Fact]
    [Trait("category", "long")]
    public void A_first_segment_that_comes_back_in_part_is_reported_as_a_loss() => CorruptionScenario.Play(800046, Lie.None);

    [Fact]
    [Trait("category", "long")]
    public void A_raised_epoch_in_the_only_batch_is_found_after_a_second_crash() => CorruptionScenario.Play(800092, Lie.None);

    [Theory]
    [Trait("category", "long")]
    [InlineData(1000297)] // A first segment that compaction had emptied was lost with the manifest, and the log start rose.
    [InlineData(1010327)] // A follower dropped the offsets of lost records, because the leader's high watermark was from before a crash.
    [InlineData(1010435)] // The raised epoch of a committed batch was found, and believed after the next crash.
    [InlineData(1011549)] // The last batch had a lowered base offset, and the intact one before it counted as damaged.
    [InlineData(1110227)] // An empty log led, because the records that it lacked had been compacted and were not copied.
    [InlineData(1110294)] // An abort behind a missing marker was indexed from the start of an earlier, committed transaction.
    [InlineData(1220169)] // Two voters copied a replaced record from the third, after which their own salvaged ones did not fit.
    [InlineData(1310352)] // The raised digit of the only epoch was believed, because the last batch was damaged too.
    [InlineData(1420624)] // A destroyed last write led, because the intact replica was starting and answered half a second too late.
    [InlineData(1450247)] // A lowered base offset put its intact neighbour in doubt, of which no other replica had a copy.
    [InlineData(1460021)] // A raised base offset passed for a gap, because the next segment was lost with the manifest.
    [InlineData(1500204)] // Segments behind a lost one were cut off, although the other replica had lost its last write.
    [InlineData(1510136)] // A start took the largest timestamp from a damaged header, and the time index got it after the repair.
    [InlineData(1510185)] // What was cut off behind a hole was only in memory, and the node crashed before it had compared its logs.
    [InlineData(1580050)] // In a compacted log, a raised base offset overlapped a damaged batch and the intact one after that.
    [InlineData(1600704)] // The only batch of a metadata segment was that of its neighbour, whose offset differs by one bit.
    [InlineData(1660031)] // Force for one range let the repair of another take a foreign batch from its damaged bytes.
    [InlineData(1660435)] // An emptied segment passed for a compacted one, because its manifest was lost and its time index shortened.
    [InlineData(1670120)] // A gap of compaction counted as lost, because each replica had a damaged batch beside it.
    [InlineData(1690124)] // A batch with a wrong length and a raised base offset was salvaged as a gap of compaction.
    [InlineData(1700108)] // The raised base offset of the last batch was believed, because the one before it had a wrong magic.
    [InlineData(1730271)] // The raised digit of the only epoch was believed, because the segment was lost.
    [InlineData(1850522)] // The journal was not replayed into a log whose partition.metadata had a wrong topic id.
    [InlineData(1860342, true)] // A follower truncated a committed batch because of a raised epoch, and did not wait for the repair.
    [InlineData(2015110, true)] // The raised offset of the last batch was believed, because the length of the one before it was wrong too.
    [InlineData(2015345, true)] // The scrubber passed a raised offset in an index, whose next entry was still in memory.
    [InlineData(2200356)] // A follower of an idle partition ignored the last high watermark, which came for its previous leader epoch.
    [InlineData(2250227)] // A gap of compaction was called lost, because the only replica that had it was repairing the next segment.
    public void A_seed_that_has_found_a_fault_passes(ulong seed, bool isStrict = false) =>
        CorruptionScenario.Play(seed, Lie.None, isStrict: isStrict);

    /// <summary>Proves that the checks notice broken promises. Each lie has the seed that finds it.</summary>
    [Theory]
    [Trait("category", "full")]
    [InlineData("refused-repairs", 6)]
    [InlineData("emptied-repairs", 1)]
    [InlineData("forged-repairs", 1)]
    [InlineData("blind-scrubber", 9)]
    [InlineData("false-alarms", 1)]
    public void Each_injected_bug_is_detected(string name, ulong kept) =>
        LieSearch.Find(CorruptionLies.All.Single(lie => lie.Name == name), kept, static (seed, lie) => CorruptionScenario.Play(seed, lie));

    private static void PlaySeeds(bool isStrict)
    {
        string scenario = isStrict ? "corruption-strict" : "corruption";
        ConcurrentBag<string> struck = [];
        ConcurrentBag<ulong> voided = [],
            forced = [];
        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), Play)
            : (NodeTests.SeedCount / 10, Seeds.PlayAll(NodeTests.FirstSeed, NodeTests.SeedCount / 10, Play));
        string summary =
            $"{failures.Count} of {count} seeds from {NodeTests.FirstSeed} fail; {voided.Count} end early, {forced.Count} need --force";
        IEnumerable<string> blows = FileKind.All.Select(kind => $"{kind.Name} {struck.Count(name => name == kind.Name)}");
        TestContext.Current.TestOutputHelper?.WriteLine($"{summary}. Damaged files: {string.Join(", ", blows)}");
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, scenario)}");
        Assert.True(failures.Count == 0, $"{summary}:{Environment.NewLine}{string.Join(Environment.NewLine, lines)}");

        void Play(ulong seed)
        {
            CorruptionOutcome outcome = CorruptionScenario.Play(seed, Lie.None, isStrict: isStrict);
            if (outcome.IsVoid)
                voided.Add(seed);
            if (outcome.WasForced)
                forced.Add(seed);
            foreach (string kind in outcome.Struck)
                struck.Add(kind);
        }
    }
}
