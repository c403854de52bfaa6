using Moldau.ObjectStores;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// The seeds of <see cref="PointScenario"/>, and bugs that it has to find. <c>MOLDAU_SEEDS</c> or <c>MOLDAU_MINUTES</c> sets how many.
/// </summary>
public sealed class PointSeedTests
{
    [Fact]
    public void A_restore_to_any_time_in_the_window_equals_the_model_or_names_what_is_missing()
    {
        int planned = Math.Max(2, NodeTests.SeedCount / 50);
        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), static seed => PointScenario.Play(seed))
            : (planned, Seeds.PlayAll(NodeTests.FirstSeed, planned, static seed => PointScenario.Play(seed)));
        TestContext.Current.TestOutputHelper?.WriteLine($"{failures.Count} of {count} seeds from {NodeTests.FirstSeed} fail");
        Assert.Empty(failures.Select(static each => $"{each.Value.Message}: {Replay.Command(each.Key, "points")}"));
    }

    [Fact]
    [Trait("category", "long")]
    public void The_scenario_notices_a_tier_that_deletes_its_segments_at_once() =>
        Find("has lost something by itself", static store =>
            store.AfterRequest = request =>
                request.Kind == StoreRequestKind.Put && BackupKeys.PathOfReleased(request.Key) is { } path
                    ? store.Inner.DeleteAsync(SegmentKey.KeysOf(path), default)
                    : Task.CompletedTask
        );

    [Fact]
    [Trait("category", "long")]
    public void The_scenario_notices_points_whose_offsets_are_from_the_point_before()
    {
        RestorePoint? before = null;
        FindInPoints("is cut", point =>
        {
            (RestorePoint earlier, before) = (before?.Metadata.ClusterId == point.Metadata.ClusterId ? before : point, point);
            static bool IsOfGroups(SavedLog log) => log.Partition.Topic == "__consumer_offsets";
            return point with { Logs = [.. point.Logs.Where(static log => !IsOfGroups(log)), .. earlier.Logs.Where(IsOfGroups)] };
        });
    }

    [Fact]
    [Trait("category", "long")]
    public void The_scenario_notices_points_that_keep_old_settings()
    {
        SavedMetadata? first = null;
        FindInPoints("the settings have", point =>
        {
            first =
                first?.ClusterId == point.Metadata.ClusterId && first.HasTransactions && first.Topics.Length > 8 ? first : point.Metadata;
            return point with { Metadata = first };
        });
    }

    [Fact]
    [Trait("category", "long")]
    public void The_scenario_notices_points_without_the_sealed_secrets() =>
        FindInPoints("lacks the user", static point => point with { Metadata = point.Metadata with { Secrets = [] } });

    [Fact]
    [Trait("category", "long")]
    public void The_scenario_notices_points_in_which_an_empty_leader_has_replaced_the_records() =>
        FindInPoints($"Topic = {PointModel.Single}", static point =>
        {
            static bool HasReturned(SavedLog log) => log.Partition.Topic == PointModel.Single && log.Epochs.Length > 1;
            return point with
            {
                Logs = [.. point.Logs.Select(static log => HasReturned(log) ? log with { StartOffset = log.Epochs[^1].StartOffset } : log)],
            };
        });

    private static void FindInPoints(string finding, Func<RestorePoint, RestorePoint> change) =>
        Find(finding, store =>
            store.AfterRequest = request =>
                request.Kind == StoreRequestKind.Put
                && PointName.Parse(request.Key) is { Revision: 0 }
                && store.Memory.Find(request.Key) is { } content
                    ? store.Inner.PutAsync(request.Key, BackupCodec.Encode(change(BackupCodec.DecodePoint(request.Key, content))), default)
                    : Task.CompletedTask
        );

    private static void Find(string finding, Action<SimulatedObjectStore> lie) =>
        Assert.Contains(Enumerable.Range(1, 20), seed =>
            Record.Exception(() => PointScenario.Play((ulong)seed, lie, null))?.Message.Contains(finding, StringComparison.Ordinal) == true
        );
}
