namespace Moldau.Client.Clusters;

/// <summary>Chooses the broker that runs a service of which a cluster needs one: the candidate with the lowest id.</summary>
/// <remarks>
/// <para>
/// There is no election and no fencing. Each broker decides from its own view, before each turn of the service, so two can be in charge
/// until their views agree, and for as long as one of them is paused in a turn. A service may use this class only if that is harmless:
/// </para>
/// <list type="bullet">
/// <item>
/// Restore points, among the active brokers in the metadata. A broker takes part in one attempt at a time, so two attempts spoil each
/// other, and the interval may get no consistent point.
/// </item>
/// <item>
/// The backup's garbage collection, among the brokers with a recent round in the backup. Both delete the same objects, and each only those
/// that an earlier sweep has listed too.
/// </item>
/// <item>
/// The balancer, among the unfenced brokers that have it enabled. It records its moves in the cluster's configuration first, and the other
/// one waits for them. If both begin at once, a move is skipped when the replicas have changed since its plan.
/// </item>
/// </list>
/// </remarks>
internal static class LowestId
{
    /// <summary>Returns whether a broker is the lowest of the candidates.</summary>
    public static bool IsInCharge(int broker, IEnumerable<int> candidates) => candidates.Min(static id => (int?)id) == broker;

    /// <summary>Returns whether a broker that is a candidate is the lowest one. Asks only until it finds a lower candidate.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="running">The brokers that run.</param>
    /// <param name="isCandidate">Asks whether one of them would run the service.</param>
    public static async Task<bool> IsInChargeAsync(int broker, IEnumerable<int> running, Func<int, Task<bool>> isCandidate)
    {
        foreach (int lower in running.Where(id => id < broker).Order())
        {
            if (await isCandidate(lower))
                return false;
        }

        return true;
    }
}
