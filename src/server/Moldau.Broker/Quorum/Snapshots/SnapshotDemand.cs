namespace Moldau.Broker.Quorum.Snapshots;

/// <summary>
/// Represents the need for a snapshot that replaces damaged files: the log and the snapshots before it are deleted, whatever retention
/// says. The raft loop changes it, and any thread may read it.
/// </summary>
internal sealed class SnapshotDemand
{
    private const long None = long.MaxValue;

    private long offset = None;
    private long lastOffset;

    /// <summary>Raised on the raft loop when a snapshot has become necessary.</summary>
    public event Action? Raised;

    /// <summary>Gets whether a snapshot is needed.</summary>
    public bool IsOpen => Volatile.Read(ref offset) != None;

    /// <summary>Returns whether a snapshot with this end offset is needed.</summary>
    public bool IsMetBy(long endOffset) => endOffset >= Volatile.Read(ref offset);

    /// <summary>Asks for snapshots.</summary>
    /// <param name="first">The least end offset of a snapshot that covers the damage.</param>
    /// <param name="last">The least end offset of one after which the damaged files can be deleted.</param>
    public void Raise(long first, long last)
    {
        lastOffset = last;
        Volatile.Write(ref offset, first);
        Raised?.Invoke();
    }

    /// <summary>Called when everything before a snapshot that meets the demand was deleted.</summary>
    public void Met(long endOffset) => Volatile.Write(ref offset, endOffset >= lastOffset ? None : lastOffset);

    /// <summary>Called when the damaged files are gone.</summary>
    public void Withdraw() => Volatile.Write(ref offset, None);
}
