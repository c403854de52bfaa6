using Moldau.Simulation.Tests.Lies;

namespace Moldau.Simulation.Tests.Upkeep;

/// <summary>Proves that the checks of <see cref="UpkeepScenario"/> notice broken promises.</summary>
[Trait("category", "full")]
public sealed class UpkeepLieTests
{
    [Fact]
    public void Cleaned_segments_that_are_not_durable_are_found() => Find(UpkeepLies.LostCleanedSegments, 201);

    [Fact]
    public void Tombstones_that_are_removed_early_are_found() => Find(UpkeepLies.EarlyTombstoneRemoval, 14);

    [Fact]
    public void Index_entries_that_lead_to_other_batches_are_found() => Find(UpkeepLies.MisleadingIndexes, 1);

    [Fact]
    public void Records_that_a_search_by_time_skips_are_found() => Find(UpkeepLies.SkippedRecords, 1);

    [Fact]
    public void Producers_that_a_cleaned_log_forgets_are_found() => Find(UpkeepLies.ForgottenProducers, 1);

    [Fact]
    public void A_recovery_point_above_durable_records_is_found() => Find(UpkeepLies.EarlyRecoveryPoint, 201);

    [Fact]
    public void A_cleaner_offset_above_cleaned_records_is_found() => Find(UpkeepLies.EarlyCleanerOffset, 1);

    [Fact]
    public void A_moved_log_that_is_not_durable_is_found() => Find(UpkeepLies.LostMoves, 201);

    [Fact]
    public void A_failed_flush_that_counts_as_done_is_found() => Find(UpkeepLies.HiddenFlushFailures, 203);

    [Fact]
    public void Deleted_records_that_come_back_are_found() => Find(UpkeepLies.ForgottenDeletions, 201);

    [Fact]
    public void A_removed_segment_whose_records_count_is_found() => Find(UpkeepLies.LostSegments, 205);

    [Fact]
    public void Metadata_snapshots_without_configurations_are_found() => Find(UpkeepLies.LostConfigs, 6);

    [Fact]
    public void Records_of_a_deleted_topic_in_its_successor_are_found() => Find(UpkeepLies.RevivedLogs, 216);

    [Fact]
    public void Committed_metadata_that_is_not_durable_is_found() => Find(UpkeepLies.LostMetadata, 10);

    private static void Find(Lie lie, ulong kept) => LieSearch.Find(lie, kept, static (seed, lie) => UpkeepScenario.Play(seed, lie));
}
