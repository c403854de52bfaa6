namespace Moldau.Operations.Balancing;

/// <summary>
/// Repeats a pass of planning on its own result until a layout recurs, and plans the moves to that layout. A plan that starts there
/// returns to it, and so moves nothing, even where two goals undo each other's work.
/// </summary>
internal static class PlanPasses
{
    // Bounds the time for large clusters. Small ones settle within ten passes.
    private const int PassesMax = 50;

    /// <summary>Returns the plan.</summary>
    /// <param name="brokers">The brokers.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="pass">Improves a placement, and returns the partitions that must change but cannot.</param>
    public static BalancePlan Run(
        IReadOnlyList<BalancedBroker> brokers,
        IReadOnlyList<BalancedPartition> partitions,
        Func<Placement, IReadOnlyList<int>> pass
    )
    {
        List<Layout> layouts = [new Layout([.. brokers.OrderBy(static broker => broker.Id)], partitions)];
        List<BalancePlan> passes = [];
        int end;
        do
        {
            var placement = new Placement(layouts[^1].Brokers, layouts[^1].Partitions);
            passes.Add(
                placement.ToPlan(pass(placement)) with
                {
                    ShortOfSpace = [.. placement.Brokers.Where(static broker => broker.IsShortOfSpace).Select(static broker => broker.Id)],
                }
            );
            layouts.Add(placement.ToLayout());
            end = layouts.FindIndex(layouts[^1].IsLike);
        } while (end == passes.Count && passes.Count < PassesMax);

        PlannedMove[] moves = Layout.Moves(partitions, layouts[end].Partitions);
        return new BalancePlan(
            moves,
            [.. passes[0].Brokers.Zip(passes[^1].Brokers, static (first, last) => first with { After = last.After })],
            passes[^1].Unmovable
        )
        {
            Stages = moves.Length == 0 ? [] : StagesOf(layouts[..(end + 1)]),
            ShortOfSpace = [.. passes[Math.Min(end, passes.Count - 1)..].SelectMany(static each => each.ShortOfSpace).Distinct().Order()],
        };
    }

    // Passes are merged as far as the disks allow it, so that few partitions are copied twice.
    private static List<IReadOnlyList<PlannedMove>> StagesOf(List<Layout> layouts)
    {
        List<IReadOnlyList<PlannedMove>> stages = [];
        for (int from = 0, to; from < layouts.Count - 1; from = to)
        {
            to = layouts.Count - 1;
            while (to > from + 1 && !layouts[from].HasRoomFor(Layout.Moves(layouts[from].Partitions, layouts[to].Partitions)))
                to--;
            stages.Add(Layout.Moves(layouts[from].Partitions, layouts[to].Partitions));
        }

        return stages;
    }
}
