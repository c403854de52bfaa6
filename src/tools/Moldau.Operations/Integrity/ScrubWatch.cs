using Moldau.Insight;

namespace Moldau.Operations.Integrity;

/// <summary>Judges later reports by the passes that an order has started.</summary>
/// <param name="started">The answers to the order.</param>
internal sealed class ScrubWatch(ClusterIntegrity started)
{
    /// <summary>Returns whether a directory is still being read.</summary>
    public bool IsReading(ClusterIntegrity now) => Pairs(now).Any(static pair => pair.Now.IsRunning && !HasEnded(pair.First, pair.Now));

    /// <summary>Returns whether the repair of damage has neither ended nor come to a halt.</summary>
    public static bool IsRepairing(ClusterIntegrity now) =>
        now.Damage.Any(static each => each.Entry.State is DamageStates.Repairing or DamageStates.Suspected);

    /// <summary>Returns a phrase for each directory that was not read to its end.</summary>
    public IEnumerable<string> Incomplete(ClusterIntegrity now) =>
        from pair in Pairs(now)
        where !HasEnded(pair.First, pair.Now)
        let cause = pair.Now.IsOffline ? "it is offline" : "the pass was interrupted, as by a restart"
        select $"broker {pair.Broker} has not read all of {pair.Now.Directory}: {cause}";

    // A later pass may have begun meanwhile, by the schedule or by another order.
    private static bool HasEnded(DirectoryPass first, DirectoryPass now) =>
        !now.IsOffline && now.EndedMs >= first.StartedMs && (now.Number > first.Number || (now.Number == first.Number && !now.IsRunning));

    private IEnumerable<(int Broker, DirectoryPass First, DirectoryPass Now)> Pairs(ClusterIntegrity now) =>
        from report in now.Reports
        from pass in report.Value.Passes
        let first = started.Reports.GetValueOrDefault(report.Key)?.Passes.FirstOrDefault(each => each.Directory == pass.Directory)
        where first is not null
        select (report.Key, first, pass);
}
