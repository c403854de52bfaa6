using Moldau.Protocol;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery;

/// <summary>Specifies how far the repair of a damaged range has come.</summary>
internal enum DamageState
{
    /// <summary>The range has been found, and copies are being looked for or read.</summary>
    Repairing,

    /// <summary>A place that may have a copy does not answer, or the copy cannot be written.</summary>
    Waiting,

    /// <summary>All other replicas and the store have answered, and none has a copy. They are asked again from time to time.</summary>
    Lost,

    /// <summary>The range is intact again.</summary>
    Repaired,

    /// <summary>The operator has given the records up.</summary>
    Accepted,

    /// <summary>The range has left the log by retention or a truncation, or the replica has left this node.</summary>
    Removed,
}

/// <summary>Represents a damaged range of a replica on this node.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Path">The file of the segment.</param>
/// <param name="Range">The offsets and bytes.</param>
/// <param name="State">The state.</param>
/// <param name="Reason">Why it waits or is lost, or from where it was repaired; in lower case and without a full stop. May be empty.</param>
/// <param name="FoundMs">When this run of the node has found it, in Unix time.</param>
internal sealed record DamageStatus(
    TopicPartition Partition,
    string Path,
    DamagedRange Range,
    DamageState State,
    string Reason,
    long FoundMs
)
{
    /// <summary>Gets whether the range is still damaged.</summary>
    public bool IsOpen => State <= DamageState.Lost;

    /// <summary>Gets whether the range is in an object of the tier, whose key is <see cref="Path"/>.</summary>
    public bool IsInTier { get; init; }
}

/// <summary>Lists the damaged ranges of this node for reports and metrics, and announces their changes. Thread-safe.</summary>
internal sealed class DamageTable
{
    private readonly Lock gate = new();
    private readonly Dictionary<(TopicPartition Partition, bool IsLocal), IReadOnlyList<DamageStatus>> open = [];

    /// <summary>Raised when a range is found, when its state changes, and when it ends. Handlers must not block.</summary>
    public event Action<DamageStatus>? Changed;

    /// <summary>Raised when a file other than a segment is found damaged or is repaired. Handlers must not block: locks may be held.</summary>
    public event Action<DamagedFile>? FileDamaged;

    /// <summary>Gets the ranges that are still damaged, by partition and offset.</summary>
    public IReadOnlyList<DamageStatus> Open
    {
        get
        {
            lock (gate)
                return
                [
                    .. open.OrderBy(static each => each.Key.Partition.Topic, StringComparer.Ordinal)
                        .ThenBy(static each => (each.Key.Partition.Partition, each.Key.IsLocal))
                        .SelectMany(static each => each.Value),
                ];
        }
    }

    /// <summary>Announces a damaged file.</summary>
    public void Report(DamagedFile file) => FileDamaged?.Invoke(file);

    /// <summary>Replaces the open ranges of a partition on the disk or in the tier, and then announces changes.</summary>
    public void Update(
        TopicPartition partition,
        IReadOnlyList<DamageStatus> ranges,
        IEnumerable<DamageStatus> changes,
        bool isInTier = false
    )
    {
        lock (gate)
        {
            if (ranges.Count == 0)
                open.Remove((partition, !isInTier));
            else
                open[(partition, !isInTier)] = ranges;
        }

        foreach (DamageStatus change in changes)
            Changed?.Invoke(change);
    }
}
