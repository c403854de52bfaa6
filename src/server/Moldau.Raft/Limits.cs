namespace Moldau.Raft;

/// <summary>Limits of the queues and collections of the quorum.</summary>
public static class Limits
{
    /// <summary>Maximum number of voters. Kafka has no limit, but more than a few voters only slow down commits.</summary>
    public const int Voters = 64;

    /// <summary>
    /// Maximum number of observers (brokers) whose progress a leader tracks. The one whose last fetch is the oldest is removed first.
    /// </summary>
    public const int Observers = 4096;

    /// <summary>Maximum number of fetches that wait for records at the leader. Further ones get an empty response at once.</summary>
    public const int ParkedFetches = 4096;

    /// <summary>Maximum size of a batch of the metadata log, as in Kafka.</summary>
    public const int BatchBytes = 8 * 1024 * 1024;

    /// <summary>Maximum size of a Fetch or FetchSnapshot response, even if the request allows more.</summary>
    public const int FetchBytes = 8 * 1024 * 1024;

    /// <summary>Maximum number of commands waiting for the event loop. Further ones are refused.</summary>
    public const int PendingCommands = 1024;

    /// <summary>Maximum number of batches waiting to be written by a leader. Further appends are refused.</summary>
    public const int PendingBatches = 1024;

    /// <summary>
    /// Maximum number of bytes waiting to be written by a leader. Further appends are refused. A single append may exceed the limit.
    /// </summary>
    public const long PendingBytes = 64 * 1024 * 1024;

    /// <summary>Maximum number of records in a batch if the records may be split over several batches, as in Kafka.</summary>
    public const int RecordsPerBatch = 10_000;
}
