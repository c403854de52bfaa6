using Moldau.Connect.Configuration;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Defines what ends a transaction of a source task.</summary>
internal enum TransactionBoundary
{
    /// <summary>The worker has no exactly-once, and commits offsets at an interval. The key does not have this value.</summary>
    None,
    Interval,
    Poll,
    Connector,
}

/// <summary>Represents the keys that the worker reads from a source connector. Immutable.</summary>
internal sealed class SourceSettings
{
    private const string SupportKey = "exactly.once.support";
    private const string BoundaryKey = "transaction.boundary";
    private const string IntervalKey = "transaction.boundary.interval.ms";

    private readonly bool requiresExactlyOnce;
    private readonly TransactionBoundary wantedBoundary;
    private readonly bool setsBoundary;

    public SourceSettings(ConnectConfig config, WorkerConfig worker)
    {
        requiresExactlyOnce = config.GetString(SupportKey) == "required";
        wantedBoundary = Enum.Parse<TransactionBoundary>(config.GetString(BoundaryKey), ignoreCase: true);
        setsBoundary = config.IsSet(BoundaryKey);
        Boundary = worker.IsExactlyOnce ? wantedBoundary : TransactionBoundary.None;
        bool hasOwnInterval = Boundary == TransactionBoundary.Interval && config.IsSet(IntervalKey);
        CommitInterval = hasOwnInterval ? TimeSpan.FromMilliseconds(config.GetInt(IntervalKey)) : worker.CommitInterval;
        OffsetTopic = config.GetStringOrNull("offsets.storage.topic") is { Length: > 0 } name ? name : worker.OffsetTopic.Name;
        Creation = worker.CreatesSourceTopics ? TopicGroups.Read(config) : null;
    }

    public TransactionBoundary Boundary { get; }

    public TimeSpan CommitInterval { get; }

    public string OffsetTopic { get; }

    /// <summary>Gets how the connector's topics are created; null if that is left to the brokers.</summary>
    public TopicGroups? Creation { get; }

    /// <summary>Returns where the keys ask for more than the worker or the connector can guarantee.</summary>
    /// <param name="connector">The connector.</param>
    /// <param name="config">The values as the connector gets them.</param>
    public IEnumerable<ConfigProblem> FindProblems(SourceConnector connector, ConnectConfig config)
    {
        bool isExactlyOnce = Boundary != TransactionBoundary.None;
        if (requiresExactlyOnce && !isExactlyOnce)
            yield return new(SupportKey, "this worker does not have exactly.once.source.support=enabled");
        else if (requiresExactlyOnce && connector.SupportsExactlyOnce(config) != true)
            yield return new(SupportKey, "the connector does not promise exactly-once with this configuration");
        if (wantedBoundary == TransactionBoundary.Connector && !connector.DefinesTransactionBoundaries(config))
            yield return new(BoundaryKey, "the connector does not define transaction boundaries with this configuration");
        else if (setsBoundary && !isExactlyOnce)
            yield return new(
                BoundaryKey,
                "this key has no effect, because the worker does not have exactly.once.source.support=enabled.",
                IsWarning: true
            );
    }
}
