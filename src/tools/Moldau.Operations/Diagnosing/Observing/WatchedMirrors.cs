using Moldau.Client.Admin;
using Moldau.Mirroring;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Represents the mirrors of a cluster. One that has never had any does not load their assembly.</summary>
/// <param name="All">The mirrors.</param>
internal sealed record WatchedMirrors(IReadOnlyList<MirrorStatus> All)
{
    /// <summary>Returns the mirrors; null if there are none, or they cannot be read.</summary>
    public static async Task<WatchedMirrors?> FindAsync(Probe probe, Evidence evidence)
    {
        if (evidence.View.Topics.FirstOrDefault(static topic => topic.Name == ServiceTopics.Mirrors) is not { } ledger)
            return evidence.View.Topics.Any(topic => evidence.MirrorOf(topic.Name) is not null) ? await ReadAsync(probe) : null;
        if (ledger.Partitions.All(each => probe.Reached.Brokers.Any(broker => broker.Id == each.LeaderId)))
            return await ReadAsync(probe);
        probe.Skip("mirrors", $"{ServiceTopics.Mirrors} has no leader that answers");
        return null;
    }

    private static Task<WatchedMirrors?> ReadAsync(Probe probe) =>
        probe.TryAsync("mirrors", async () =>
            new WatchedMirrors(await new MirrorAdmin(probe.Cluster.Client).ListAsync(probe.Cluster.Cancellation))
        );
}
