using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Ties the offsets of a worker to a database that can lose the effects of handled records. Only the loop that polls calls it. It reports
/// its failures itself, and throws none.
/// </summary>
internal interface IOffsetGuard
{
    /// <summary>Gets whether the worker should commit and look for lost records before its interval is over.</summary>
    bool IsDue { get; }

    /// <param name="partitions">The new partitions.</param>
    /// <param name="firstOpen">Returns the offset of the first record of a partition that is not done. Thread-safe.</param>
    void Assigned(IEnumerable<TopicPartition> partitions, Func<TopicPartition, long?> firstOpen);

    void Removed(IEnumerable<TopicPartition> partitions);

    /// <summary>Returns the offsets that may be committed, with metadata that includes that of the group's start.</summary>
    Task<List<CommittedOffset>> MarkAsync(List<CommittedOffset> offsets, GroupStart start, CancellationToken cancellation);

    /// <summary>Calls an action for each partition that has to be read again from an offset.</summary>
    Task RewindLostAsync(Action<TopicPartition, long> rewind, CancellationToken cancellation);

    /// <summary>Notes that the handlers of a partition have ended, and the consumer has gone back.</summary>
    void Rewound(TopicPartition partition);
}
