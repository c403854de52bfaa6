using Moldau.Client.Connections;

namespace Moldau.Client.Producing;

/// <summary>Provides the producer ids with which the partitions of a sender number their batches. Used by the sender's loop only.</summary>
internal interface IBatchNumbering
{
    /// <summary>Gets the reason why batches cannot be numbered yet; null if nothing has failed.</summary>
    KafkaException? LastFailure { get; }

    /// <summary>Gets the reason why batches that are not in flight have to fail; null as long as they are sent.</summary>
    KafkaException? Refusal { get; }

    /// <summary>
    /// Returns whether a partition can number new batches. If not, the next <see cref="RequestIfMissing"/> requests what is missing. The
    /// caller holds the accumulator's lock.
    /// </summary>
    bool TryIdentify(PartitionQueue queue);

    /// <summary>Requests in the background what partitions need for their numbers.</summary>
    void RequestIfMissing(CancellationToken cancellation);

    /// <summary>Returns the version of produce requests, up to <paramref name="highest"/>.</summary>
    /// <exception cref="UnsupportedApiException">The broker does not support a suitable version.</exception>
    short VersionFor(KafkaConnection connection, short highest);
}
