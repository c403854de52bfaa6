using Moldau.Coordinators.Transactions;

namespace Moldau.Broker.Backups.Points;

/// <summary>Holds the markers of the transactions that this node coordinates. Thread-safe.</summary>
internal interface IMarkerHolds
{
    /// <summary>Begins or continues a hold, and returns the state of each shard.</summary>
    /// <param name="id">Identifies the hold.</param>
    /// <param name="time">The time after which it ends by itself.</param>
    Task<IReadOnlyList<MarkerHold>> HoldAsync(long id, TimeSpan time);

    /// <summary>Ends a hold. Returns each shard with its leader epoch, which is -1 unless it has been quiet until now.</summary>
    Task<IReadOnlyList<(int Partition, int Epoch)>> ReleaseAsync(long id);
}
