using Moldau.Broker.Tiering.Cache;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Connects the cache of cold reads with fetches and connections. A response keeps its blocks in the cache until its client has read it.
/// </summary>
internal sealed class ColdCacheUse
{
    /// <summary>Raised about once a second while reads wait for room.</summary>
    public event Action? Full;

    /// <summary>Gets or sets the cold reads; null without tiered storage.</summary>
    public ColdReads? Reads { get; set; }

    /// <summary>Returns how many partitions a fetch may read, of a maximum.</summary>
    public int ReadsAllowed(int most) => Reads?.ReadsAllowed(most) ?? most;

    /// <summary>Raises <see cref="Full"/>.</summary>
    public void ReportFull() => Full?.Invoke();
}
