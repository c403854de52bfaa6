namespace Moldau.Broker.Scheduling;

/// <summary>Specifies what a <see cref="Waiter"/> is part of, with Kafka's names of its purgatories.</summary>
internal enum DelayedOperation
{
    /// <summary>Work of the node itself, or a request for which Kafka has no purgatory.</summary>
    Other,

    /// <summary>Written records wait until they are committed.</summary>
    Produce,

    /// <summary>A fetch waits for records.</summary>
    Fetch,

    /// <summary>A fetch waits for records from the tier.</summary>
    RemoteFetch,

    /// <summary>A fetch of a member of a share group waits for records.</summary>
    ShareFetch,

    /// <summary>A deletion waits until all replicas have applied it.</summary>
    DeleteRecords,
}
