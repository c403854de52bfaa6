namespace Moldau.Client;

/// <summary>Defines the upper bounds of queues, caches and buffers in this project.</summary>
internal static class Limits
{
    /// <summary>Requests in flight on one connection. Further requests wait.</summary>
    public const int InFlightRequests = 256;

    /// <summary>How long a consumer may wait for a fetch, a commit or its group before it reports a stall.</summary>
    public static readonly TimeSpan StallTime = TimeSpan.FromSeconds(30);

    /// <summary>Decompressed records that a poll may return, however small <c>fetch.max.bytes</c> is.</summary>
    public const int PollBytesMin = 1024 * 1024;

    /// <summary>Requests in one send operation.</summary>
    public const int RequestsPerSend = 64;

    /// <summary>The largest response frame.</summary>
    public const int FrameBytes = 512 * 1024 * 1024;

    /// <summary>The largest first frame of a connection, before the client knows that the server is a Kafka broker.</summary>
    public const int FirstFrameBytes = 1024 * 1024;

    /// <summary>The receive buffer of a connection.</summary>
    public const int ReceiveBufferBytes = 16 * 1024;

    /// <summary>Request writers that a connection recycles.</summary>
    public const int IdleWriters = 8;

    /// <summary>How long closing a client, producer or consumer waits for its connections, which normally end at once.</summary>
    public static readonly TimeSpan ConnectionCloseTime = TimeSpan.FromSeconds(1);

    /// <summary>Callers that wait for one <see cref="Waiting.Permits"/> object.</summary>
    public const int PermitWaiters = 100_000;

    /// <summary>Calls of a producer that wait for the metadata or the serializer of one topic.</summary>
    public const int WaitingCalls = 1_000_000;

    /// <summary>The copies of records whose calls wait outside the buffer of a producer. Only callers that do not await reach it.</summary>
    public const long WaitingBytes = 1024 * 1024 * 1024;

    /// <summary>
    /// How long refused logins and transactions are retried without any success, and a record waits for its serializer. It covers the
    /// rollout of a new credential, a series of rebalances, and the retries of a schema registry's client.
    /// </summary>
    public static readonly TimeSpan ProgressTime = TimeSpan.FromMinutes(5);

    /// <summary>How long a closing producer waits for the calls that it has interrupted. Only code of the application can hold them up.</summary>
    public static readonly TimeSpan InterruptionTime = TimeSpan.FromSeconds(15);

    /// <summary>How often they are tried at least.</summary>
    public const int ProgressAttempts = 3;

    /// <summary>
    /// How long a producer looks for a partition that its metadata does not contain. Brokers learn of new partitions within milliseconds,
    /// except those that are cut off from the controllers.
    /// </summary>
    public static readonly TimeSpan MissingPartitionTime = TimeSpan.FromSeconds(5);

    /// <summary>Topics whose metadata a client refreshes.</summary>
    public const int KnownTopics = 100_000;

    /// <summary>The idle time after which a topic is removed from metadata requests (<c>metadata.max.idle.ms</c>).</summary>
    public static readonly TimeSpan UnusedTopicAge = TimeSpan.FromMinutes(5);

    /// <summary>Topic names in one log message.</summary>
    public const int LoggedNames = 10;

    /// <summary>The interval of metadata requests while a consumer's topic does not exist.</summary>
    public static readonly TimeSpan MissingTopicRetry = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The response time after which a broker counts as slow. Requests that any broker can answer then go to another one.
    /// </summary>
    public static readonly TimeSpan SlowResponse = TimeSpan.FromSeconds(2);

    /// <summary>How long a connection may take before another broker is tried beside it, if any broker will do.</summary>
    public static readonly TimeSpan SlowConnection = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a broker may be quiet beyond the wait that a request allows, before it gets a probe.</summary>
    public static readonly TimeSpan OverdueResponse = TimeSpan.FromMilliseconds(400);

    /// <summary>How long a probe may take beyond two round trips, before the broker counts as silent.</summary>
    public static readonly TimeSpan ProbeResponse = TimeSpan.FromMilliseconds(250);

    /// <summary>The shortest pause between two probes of a broker, and the longest one during a long poll.</summary>
    public static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(1500);

    /// <summary>How long a cluster may take to replace a silent broker. Apache Kafka takes 9 s (<c>broker.session.timeout.ms</c>).</summary>
    public static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(20);

    /// <summary>The pause between metadata requests while a broker is silent, within <see cref="ElectionTime"/>.</summary>
    public static readonly TimeSpan ElectionCheck = TimeSpan.FromMilliseconds(250);

    /// <summary>The same after <see cref="ElectionTime"/>.</summary>
    public static readonly TimeSpan LateElectionCheck = TimeSpan.FromSeconds(1);

    /// <summary>The longest <c>fetch.max.wait.ms</c> for which a partition that has lost its leader waits at the next one.</summary>
    public static readonly TimeSpan ShortFetchWait = TimeSpan.FromMilliseconds(500);

    /// <summary>Groups whose coordinator a client caches.</summary>
    public const int KnownCoordinators = 10_000;

    /// <summary>How often a member that waits for a rebalance checks that the group still has the same coordinator.</summary>
    public static readonly TimeSpan CoordinatorCheck = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a static member waits for its instance id, which belongs to the member of an earlier process until the session of that
    /// member ends. The longest session of the consumer protocol is 60 s by default (<c>group.consumer.max.session.timeout.ms</c>).
    /// </summary>
    public static readonly TimeSpan UnreleasedInstanceTime = TimeSpan.FromSeconds(75);

    /// <summary>
    /// How long the acknowledgements of a share consumer wait for its next fetch, which contains them. Records are locked for 15 s at least
    /// (<c>group.share.min.record.lock.duration.ms</c>).
    /// </summary>
    public static readonly TimeSpan AcknowledgementDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Produce requests in flight to one broker. Brokers detect duplicates among the last five batches of an idempotent producer.
    /// </summary>
    public const int ProduceRequestsInFlight = 5;

    /// <summary>
    /// After how many refusals in a row a producer believes that its sequence number is wrong. A leader that is cut off from the
    /// controllers does not know that it was replaced; metadata is refreshed after each refusal, from changing brokers.
    /// </summary>
    public const int SequenceRefusals = 10;

    /// <summary>
    /// The pause before a request is repeated that was refused because the previous transaction still ends, which takes milliseconds.
    /// </summary>
    public static readonly TimeSpan ConcurrentTransactionPause = TimeSpan.FromMilliseconds(20);

    /// <summary>How often that is done before the pauses get longer (<see cref="ClientOptions.RetryBackoff"/>).</summary>
    public const int ConcurrentTransactionAttempts = 10;

    /// <summary>
    /// By how much a batch can exceed <see cref="Producing.ProducerOptions.BatchBytes"/> while it waits for the sender: up to 256 KiB by default.
    /// </summary>
    public const int BatchGrowth = 16;

    /// <summary>The size beyond which no batch grows. By default, a topic refuses batches that are only a few bytes larger.</summary>
    public const int GrownBatchBytesMax = 1024 * 1024;

    /// <summary>Batch builders that a producer recycles.</summary>
    public const int IdleBuilders = 64;

    /// <summary>The buffer for serialized records that a thread keeps.</summary>
    public const int IdleRecordBytes = 1024 * 1024;

    /// <summary>Fetched partitions whose records have not been polled yet.</summary>
    public const int BufferedFetches = 10_000;

    /// <summary>How long a request for an access token may take.</summary>
    public static readonly TimeSpan TokenRequestTime = TimeSpan.FromSeconds(10);

    /// <summary>How long a callback for access tokens may take. Those of cloud platforms try several sources.</summary>
    public static readonly TimeSpan TokenProviderTime = TimeSpan.FromSeconds(30);

    /// <summary>The shortest pause between two checks whether an access token is due for renewal.</summary>
    public const int TokenCheckMs = 1000;

    /// <summary>Maximum size of the answer of a token endpoint, in bytes.</summary>
    public const int TokenResponseBytes = 1024 * 1024;

    /// <summary>How long after the first metadata a client asks which metrics to push.</summary>
    public static readonly TimeSpan TelemetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>The interval of pushes if the broker does not name one.</summary>
    public static readonly TimeSpan TelemetryInterval = TimeSpan.FromMinutes(5);

    /// <summary>Values with different labels that an application can push.</summary>
    public const int PushedSeries = 10_000;

    /// <summary>Maximum number of tokens that a login may send. Kerberos needs the most: about four.</summary>
    public const int SaslRounds = 16;

    /// <summary>
    /// The longest session of SASL, after which a client logs in again even if the broker allows more. Timers take 49 days at most.
    /// </summary>
    public const long SaslSessionMs = 24L * 24 * 60 * 60 * 1000;
}
