namespace Moldau.Broker.Tiering;

/// <summary>
/// Connects the cache of cold reads with fetches and connections. A response keeps its blocks in the cache until its client has read it.
/// </summary>
internal sealed class ColdCacheUse
{
    /// <summary>Gets or sets the function that returns how many partitions a fetch may read, of a maximum. Set by the tier.</summary>
    public Func<int, int> ReadsAllowed { get; set; } = static most => most;

    /// <summary>Gets or sets what is called about once a second while reads wait for room. Set by the listeners.</summary>
    public Action IsFull { get; set; } = static () => { };
}
