using Moldau.Client.Admin;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>
/// Defines what the loss of a broker or rack does to a partition. A placement that is worse keeps the flags of a better one.
/// </summary>
[Flags]
internal enum Exposure
{
    None = 0,

    /// <summary>There is no second replica.</summary>
    OneReplica = 1,

    /// <summary>The loss of any of several replicas leaves fewer than <c>min.insync.replicas</c>.</summary>
    BrokerLoss = 2,

    /// <summary>Several replicas are all in one rack, and the cluster has another.</summary>
    OneRack = 4,

    /// <summary>The loss of a rack leaves fewer replicas than <c>min.insync.replicas</c>.</summary>
    RackLoss = 8,

    /// <summary>A rack has more replicas than an even spread would give it.</summary>
    Crowded = 16,
}

/// <summary>
/// Judges placements of replicas by the brokers and racks of a cluster. Brokers that are down count, because they may return.
/// </summary>
internal sealed class FailureDomains
{
    private readonly Dictionary<int, string?> racks;
    private readonly int[] rackSizes;

    public FailureDomains(ClusterDescription cluster)
    {
        racks = cluster.Brokers.Concat(cluster.Fenced).ToDictionary(static broker => broker.Id, static broker => broker.Rack);
        rackSizes = [.. racks.Values.GroupBy(static rack => rack).Select(static same => same.Count())];
        HasRacks = rackSizes.Length > 1 && !racks.ContainsValue(null);
    }

    /// <summary>Gets the number of registered brokers.</summary>
    public int Brokers => racks.Count;

    /// <summary>Gets the rack that all brokers name; null if there is no such rack.</summary>
    public string? OnlyRack => rackSizes.Length == 1 ? racks.Values.First() : null;

    // Nobody knows what fails together with a broker that names no rack.
    private bool HasRacks { get; }

    /// <summary>Returns the risks of a placement. A cluster of one broker has no choice, and so none.</summary>
    public Exposure Of(IReadOnlyList<int> replicas, long minIsr)
    {
        if (Brokers < 2 || replicas.Count == 0)
            return Exposure.None;
        int most = FullestRack(replicas).Replicas;
        return (replicas.Count == 1 ? Exposure.OneReplica : 0)
            | (replicas.Count > 1 && minIsr >= replicas.Count ? Exposure.BrokerLoss : 0)
            | (replicas.Count > 1 && most == replicas.Count && rackSizes.Length > 1 ? Exposure.OneRack : 0)
            | (HasRacks && replicas.Count - most < minIsr ? Exposure.RackLoss : 0)
            | (HasRacks && most > EvenShare(replicas.Count) ? Exposure.Crowded : 0);
    }

    /// <summary>Returns whether some placement of this many replicas keeps <c>min.insync.replicas</c> after the loss of any rack.</summary>
    public bool CanSurviveRackLoss(int replicas, long minIsr) => replicas - EvenShare(replicas) >= minIsr;

    /// <summary>Returns the named rack with the most replicas, and their number.</summary>
    public (string? Rack, int Replicas) FullestRack(IReadOnlyList<int> replicas) =>
        replicas
            .Select(id => racks.GetValueOrDefault(id))
            .OfType<string>()
            .CountBy(static rack => rack)
            .Select(static rack => ((string?)rack.Key, Replicas: rack.Value))
            .DefaultIfEmpty()
            .MaxBy(static rack => rack.Replicas);

    // The replicas in the fullest rack of the best placement. A rack cannot have more replicas than brokers.
    private int EvenShare(int replicas) =>
        Enumerable.Range(1, replicas).FirstOrDefault(share => rackSizes.Sum(size => Math.Min(size, share)) >= replicas, replicas);
}
