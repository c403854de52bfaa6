using Microsoft.Extensions.Logging;
using Moldau.Client.Connections;
using Moldau.Client.Telemetry;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Clusters;

/// <summary>
/// Represents a client's view of its cluster: the metadata of the topics in use, and the connections to brokers. Shared by the client's
/// producers, consumers and admin calls.
/// Thread-safe.
/// </summary>
internal sealed class Cluster
{
    private readonly Lock gate = new();
    private readonly TopicInterests interests;
    private readonly MetadataRequester requester;
    private readonly DeletionCheck deletions;
    private readonly LogThrottle unreachable,
        missing;
    private Task? refreshing;
    private Task? queued;
    private long refreshedAt;
    private int answeredVersion;
    private volatile bool hasMissingTopics;
    private int owners;
    private string? ignored;
    private volatile ClusterSnapshot snapshot = ClusterSnapshot.Empty;

    public Cluster(ClientOptions options, ITransport transport, IScheduler scheduler)
    {
        Options = options;
        Logger = new SafeLogger(options.LoggerFactory.CreateLogger("Moldau.Client"));
#pragma warning disable RS0030 // Only a comparison.
        HasSystemClock = scheduler.Time == TimeProvider.System;
#pragma warning restore RS0030
        HasSockets = transport is SocketTransport;
        Scheduler = scheduler = DetachedScheduler.Of(scheduler);
        options.CheckSchemes();
        Tags = new ClientTags(options);
        WarnOfIgnored(options.IgnoredProperties);
        Metrics = new MetricsPusher(this);
        Silent = new SilentBrokers(this);
        var identity = new ClusterIdentity(options, scheduler.Time, Logger) { Misrouted = RefreshInBackground };
        var logins = new LoginHistory(options, scheduler.Time, Logger);
        Links = new BrokerLinkPool(transport, scheduler, options, identity, logins, Metrics.ConnectionsOf, Silent);
        Retries = new Retries(scheduler, options);
        Coordinators = new CoordinatorFinder(this);
        interests = new TopicInterests(scheduler.Time);
        requester = new MetadataRequester(this);
        deletions = new DeletionCheck(this);
        unreachable = new LogThrottle(scheduler.Time);
        missing = new LogThrottle(scheduler.Time);
    }

    public ClientOptions Options { get; }

    public IScheduler Scheduler { get; }

    /// <summary>Gets whether the scheduler has the system's clock, and not that of a test.</summary>
    public bool HasSystemClock { get; }

    /// <summary>Gets whether the client is on the real network.</summary>
    public bool HasSockets { get; }

    /// <summary>Gets the logger of the client, its producers and its consumers.</summary>
    public ILogger Logger { get; }

    /// <summary>Gets the attributes of spans and metrics.</summary>
    public ClientTags Tags { get; }

    public BrokerLinkPool Links { get; }

    /// <summary>Gets the brokers that have stopped answering.</summary>
    public SilentBrokers Silent { get; }

    /// <summary>Gets the metrics that are sent to the brokers.</summary>
    public MetricsPusher Metrics { get; }

    public Retries Retries { get; }

    public CoordinatorFinder Coordinators { get; }

    /// <summary>Gets the latest metadata.</summary>
    public ClusterSnapshot Snapshot => snapshot;

    /// <summary>
    /// Gets whether requests may go to the leader, coordinator or broker that was right last time. With
    /// <see cref="ClientOptions.BrokerWaitMax"/> there is no time to retry after a wrong guess.
    /// </summary>
    public bool MayGuess => Options.BrokerWaitMax is null;

    /// <summary>Returns an id for a producer or consumer that has connections and topics of its own.</summary>
    public int NextOwner() => Interlocked.Increment(ref owners);

    /// <summary>Gets whether the client has ever received metadata.</summary>
    public bool WasReached { get; private set; }

    /// <summary>
    /// Returns the metadata of a topic, from memory if it has no error, otherwise from a broker. Retries until the topic exists.
    /// </summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="mayCreate">Whether the broker may create the topic, if auto.create.topics.enable is set.</param>
    /// <param name="timeout">The time limit for all attempts.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The topic does not exist, or no broker responds, within the timeout.</exception>
    public async ValueTask<TopicMetadata> TopicAsync(string topic, bool mayCreate, TimeSpan timeout, CancellationToken cancellation)
    {
        Links.ThrowIfClosed();
        if (snapshot.Topic(topic) is { Error: ErrorCode.None } known)
        {
            known.Use.Mark();
            return known;
        }

        return await Retries.RunAsync(
            $"metadata of topic '{topic}'",
            timeout,
            async token =>
            {
                // In each attempt, because it ends after Limits.UnusedTopicAge.
                AddInterest(topic, mayCreate, owner: 0);
                await RefreshAsync(token);
                TopicMetadata? found = snapshot.Topic(topic);
                ErrorCode error = found?.Error ?? ErrorCode.UnknownTopicOrPartition;
                return error == ErrorCode.None ? found! : throw KafkaException.Of(error, $"topic '{topic}'", ApiKey.Metadata);
            },
            cancellation
        );
    }

    /// <summary>Returns the metadata of a topic from a broker that knows a partition. Retries until there is one.</summary>
    /// <exception cref="KafkaException">The partition does not exist, or no broker responds, within the timeout.</exception>
    public Task<TopicMetadata> PartitionAsync(string topic, int partition, TimeSpan timeout, CancellationToken cancellation) =>
        Retries.RunAsync(
            $"metadata of topic '{topic}'",
            timeout,
            async token =>
            {
                AddInterest(topic, mayCreate: false, owner: 0);
                await RefreshAsync(token);
                return snapshot.Topic(topic) is { Error: ErrorCode.None } found && found.Partition(partition) is not null
                    ? found
                    : throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"topic '{topic}' has no partition {partition}");
            },
            cancellation
        );

    /// <summary>Includes a topic in all further metadata requests.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="mayCreate">Whether the broker may create the topic, as long as it has never existed.</param>
    /// <param name="owner">The consumer that needs the topic until it calls <see cref="Release"/>; 0 if the topic is needed as long as it
    /// is used.</param>
    public void AddInterest(string topic, bool mayCreate, int owner) => interests.Add(topic, mayCreate, owner);

    /// <summary>Ends the interest of a consumer in its topics, except for <paramref name="kept"/>.</summary>
    public void Release(int owner, IReadOnlySet<string>? kept = null) => interests.Release(owner, kept);

    /// <summary>Returns the permanent error of a consumer's topic, such as an invalid name; null if there is none.</summary>
    public KafkaException? PermanentErrorOf(int owner) => interests.PermanentErrorOf(owner, snapshot);

    /// <summary>Gets whether the metadata is older than <see cref="ClientOptions.MetadataMaxAge"/>.</summary>
    public bool IsStale => Scheduler.Time.GetElapsedTime(Volatile.Read(ref refreshedAt)) > Options.MetadataMaxAge;

    /// <summary>
    /// Gets the time until the next refresh: none for new topics, <see cref="Limits.MissingTopicRetry"/> while a consumer waits for a
    /// missing topic, otherwise <see cref="ClientOptions.MetadataMaxAge"/>.
    /// </summary>
    public TimeSpan DueIn
    {
        get
        {
            if (interests.Version != Volatile.Read(ref answeredVersion))
                return TimeSpan.Zero;
            TimeSpan age = Scheduler.Time.GetElapsedTime(Volatile.Read(ref refreshedAt));
            TimeSpan limit =
                hasMissingTopics && Limits.MissingTopicRetry < Options.MetadataMaxAge ? Limits.MissingTopicRetry : Options.MetadataMaxAge;
            return age < limit ? limit - age : TimeSpan.Zero;
        }
    }

    /// <summary>
    /// Requests the metadata of all topics of interest. The request is sent after the call, so that the response is not older; concurrent
    /// calls share it.
    /// </summary>
    public Task RefreshAsync(CancellationToken cancellation)
    {
        Task refresh;
        lock (gate)
        {
            if (refreshing is { IsCompleted: false } running)
                refresh = queued ??= Scheduler.StartShared("next metadata refresh", () => AfterAsync(running));
            else
                refresh = RefreshOnceAsync();
        }

        return cancellation.CanBeCanceled ? refresh.OrCancelled(cancellation) : refresh;
    }

    /// <summary>Takes over the leaders that a response names, until the next refresh. Returns the partitions with a newer leader.</summary>
    public IReadOnlySet<TopicPartition> Learn(LeaderHints hints)
    {
        HashSet<TopicPartition> changed = [];
        if (hints.IsEmpty)
            return changed;
        lock (gate)
            snapshot = hints.ApplyTo(snapshot, changed);
        return changed;
    }

    /// <summary>Returns a connection to any broker for general requests.</summary>
    /// <param name="isRepeated">Whether the same request was sent before. Then it can go to another broker.</param>
    /// <param name="cancellation">Stops waiting for the connection.</param>
    public Task<KafkaConnection> AnyAsync(bool isRepeated, CancellationToken cancellation) =>
        MayGuess ? Links.ConnectAnyAsync(snapshot, isRepeated, cancellation) : ResponsiveBroker.ConnectAsync(this, cancellation);

    /// <summary>Returns a connection to a broker for general requests. An unknown id is looked up.</summary>
    /// <exception cref="KafkaException">The broker is not alive or cannot be reached.</exception>
    public Task<KafkaConnection> BrokerAsync(int id, CancellationToken cancellation) => BrokerAsync(id, LinkPurpose.General, cancellation);

    /// <summary>Returns the shared connection to a broker for a purpose. An unknown id is looked up.</summary>
    /// <exception cref="KafkaException">The broker is not alive or cannot be reached.</exception>
    public async Task<KafkaConnection> BrokerAsync(int id, LinkPurpose purpose, CancellationToken cancellation)
    {
        if (snapshot.Broker(id) is null)
            await RefreshAsync(cancellation);
        BrokerEndpoint broker = snapshot.Broker(id)
            ?? throw new KafkaException(ErrorCode.BrokerNotAvailable, $"no broker with id {id} is alive");
        return await Links.ConnectAsync(broker, purpose, 0, cancellation);
    }

    /// <summary>Warns of properties that <see cref="KafkaProperties"/> has not applied, unless they are those of the last warning.</summary>
    public void WarnOfIgnored(string? names)
    {
        if (names is not null && Interlocked.Exchange(ref ignored, names) != names)
            Logger.PropertiesHaveNoEffect(names);
    }

    /// <summary>Closes the client after an unhandled exception in one of its loops. Pending and further calls fail.</summary>
    public void Fail(string loop, Exception failure)
    {
        Logger.LoopFailed(failure, loop);
        _ = Links.FailAsync(KafkaException.ToCaller(failure, loop));
    }

    public async ValueTask DisposeAsync()
    {
        await Metrics.EndAsync();
        await Links.DisposeAsync();
    }

    // A running refresh tries the other brokers and the bootstrap addresses by itself.
    private void RefreshInBackground()
    {
        lock (gate)
        {
            if (refreshing is { IsCompleted: false })
                return;
        }

        _ = Scheduler.Start("rebootstrap", async () =>
        {
            try
            {
                await RefreshAsync(CancellationToken.None);
            }
            catch (KafkaException)
            {
                // It is logged, and the next connection to the wrong node begins another refresh.
            }
        });
    }

    private async Task AfterAsync(Task running)
    {
        try
        {
            await running;
        }
        catch (KafkaException)
        {
            // The callers of that refresh get the exception.
        }

        await RefreshOnceAsync();
    }

    private Task RefreshOnceAsync()
    {
        lock (gate)
        {
            queued = null;
            Task refresh = Scheduler.StartShared("metadata refresh", RequestMetadataAsync);
            refreshing = refresh;
            return refresh;
        }
    }

    private async Task RequestMetadataAsync()
    {
        int version = interests.Version;
        (List<string> existing, List<string> toCreate) = interests.TopicsToRequest(snapshot);
        try
        {
            List<MetadataResponse> responses = await requester.RequestAsync(existing, toCreate);
            IReadOnlySet<string> kept = await deletions.RunAsync(snapshot, responses);
            lock (gate)
                snapshot = MetadataMerge.Merge(snapshot, responses, kept);
        }
        catch (KafkaException e)
        {
            if (e.Code != ErrorCode.OperationNotAttempted && unreachable.ShouldLog())
                Logger.MetadataRefreshFailed(string.Join(", ", Options.BootstrapServers), e.Message);
            throw;
        }

        Links.UpdateAddresses(snapshot);
        Coordinators.UpdateAddresses(snapshot);
        if (unreachable.Reset())
            Logger.MetadataRefreshed();
        if (!WasReached)
        {
            WasReached = true;
            Metrics.StartIfNeeded();
        }

        LogMissing(interests.Update(snapshot));
        Volatile.Write(ref refreshedAt, Scheduler.Time.GetTimestamp());
        Volatile.Write(ref answeredVersion, version);
    }

    private void LogMissing(List<TopicMetadata> topics)
    {
        hasMissingTopics = topics.Count > 0;
        if (!hasMissingTopics)
            missing.Reset();
        else if (missing.ShouldLog())
            Logger.TopicsMissing(
                topics.Count,
                string.Join(", ", topics.Take(Limits.LoggedNames).Select(static topic => $"{topic.Name} ({topic.Error.KafkaName()})"))
            );
    }
}
