namespace Moldau.Broker;

/// <summary>
/// Bounds what clients can fill, also before their login, and limits that several files share. Others stand beside the code that uses them.
/// </summary>
internal static class Limits
{
    /// <summary>
    /// Maximum size of a connection's first frame. A larger size is in fact the beginning of a TLS handshake (0x1603) or of an HTTP
    /// request. Matters only if <c>socket.request.max.bytes</c> is larger: the node would wait for the rest of such a frame.
    /// </summary>
    public const int FirstFrameBytes = 0x1603_0000 - 1;

    /// <summary>
    /// Maximum size of a request that is decoded during a login only to answer it with an error. An unknown client must not fill the memory
    /// with its elements.
    /// </summary>
    public const int RequestDuringLoginBytes = 16 * 1024;

    /// <summary>Initial and minimum size of a connection's receive buffer. It grows with the frames that the connection sends.</summary>
    public const int ReceiveBufferBytes = 16 * 1024;

    /// <summary>
    /// Maximum number of unanswered requests of a connection. Further ones stay in the socket. Kafka's producer sends 5 at a time by
    /// default.
    /// </summary>
    public const int RequestsInFlight = 128;

    /// <summary>
    /// Maximum number of partitions in a fetch session or a share session. Each request can add some, also ones that do not exist.
    /// </summary>
    public const int SessionPartitions = 100_000;

    /// <summary>How long the leader of a share partition relies on its state after it has asked the share coordinator.</summary>
    public static readonly TimeSpan ShareStateLease = TimeSpan.FromSeconds(1);

    /// <summary>Maximum number of responses in one send.</summary>
    public const int ResponsesPerSend = 64;

    /// <summary>
    /// How long a scrape waits for a log directory. Without its answer the scrape lacks the size of its volume, and the lag of groups in
    /// partitions that this node leads there.
    /// </summary>
    public static readonly TimeSpan DirectoryReadTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a scrape waits for everything that metrics cannot read from memory. Less than the 10 seconds after which Prometheus gives
    /// up.
    /// </summary>
    public static readonly TimeSpan RefreshTime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Length to which names that clients choose are kept for each client. As long as the longest name of a topic, which such names often
    /// contain.
    /// </summary>
    public const int ClientNameLength = 249;

    /// <summary>
    /// Maximum number of clients without a connection that are remembered. One takes 2 KB, and 30 KB with the most topics and errors.
    /// </summary>
    public const int DepartedClients = 1000;

    /// <summary>Maximum number of topics whose records are counted apart for a client. The others count for its totals only.</summary>
    public const int TopicsPerClient = 1000;

    /// <summary>Number of topics that are kept of a client without a connection: those of its last connections, and the busiest.</summary>
    public const int TopicsPerDepartedClient = 50;

    /// <summary>How often a connection may change its client id and count under the new one. After that it counts as <c>*</c>.</summary>
    public const int ClientIdChanges = 8;

    /// <summary>
    /// Maximum number of clients that are measured for each quota. Beyond it, the use of those that were silent for longest is forgotten. A
    /// client takes up to 500 bytes, and 1.5 KB with the longest names.
    /// </summary>
    public const int MeasuredClients = 100_000;

    /// <summary>
    /// Maximum number of connections of a listener that stay open because their address has opened too many. Further ones are closed at
    /// once.
    /// </summary>
    public const int ConnectionsClosingLater = 1_000;

    /// <summary>
    /// Maximum number of clients that push metrics, as in Kafka. For another one, the client that was silent for longest is forgotten.
    /// </summary>
    public const int TelemetryInstances = 16_384;

    /// <summary>
    /// Bytes of client metrics that are kept, as <see cref="Metrics.ClientPoint.Bytes"/> estimates them. The values of further clients are
    /// dropped. Enough for 150,000 values of Kafka's clients.
    /// </summary>
    public const int TelemetryBytes = 128 * 1024 * 1024;

    /// <summary>
    /// Maximum part of <see cref="TelemetryBytes"/> for one client. A push with more is refused, after which Kafka's clients push nothing
    /// more. Their values take less than 1 KiB each, and those of partitions, which may be many, more than 128 bytes in a push of up to 1
    /// MiB.
    /// </summary>
    public const int BytesPerClient = 8 * 1024 * 1024;

    /// <summary>Maximum number of idle response writers that are kept for all connections.</summary>
    public const int IdleWriters = 64;

    /// <summary>
    /// How long a request waits for this node's own flush if its timeout is shorter, or if it has none. Kafka answers without a flush, so
    /// that clients count on a timeout of 0 where no follower is involved. They wait 30 seconds for a response by default.
    /// </summary>
    public static readonly TimeSpan OwnFlushWait = TimeSpan.FromSeconds(5);

    /// <summary>How long the automatic creation of a topic waits until this node has published the topic.</summary>
    public static readonly TimeSpan CreatedTopicWait = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Maximum time for which a throttled follower or move waits before it reads the throttle again, which may have been raised or removed.
    /// </summary>
    public const int ThrottleCheckMs = 1000;

    /// <summary>
    /// Pause between attempts to register with the controller. Short, because clients are served only after the registration.
    /// </summary>
    public static readonly TimeSpan RegistrationRetry = TimeSpan.FromMilliseconds(50);

    /// <summary>Maximum size of the keys of an issuer, in bytes. A key takes about 500.</summary>
    public const int IssuerKeysBytes = 1024 * 1024;

    /// <summary>
    /// Logins with a key that is not known, which wait for the issuer while others can log in. Half of the threads for access tokens.
    /// </summary>
    public const int IssuerKeysWaits = 32;

    /// <summary>Maximum number of decisions that wait to be written to the audit log. Further ones are only counted.</summary>
    public const int QueuedAuditEntries = 10_000;

    /// <summary>Minimum interval of a warning that every connection could cause.</summary>
    public static readonly TimeSpan RepeatedWarning = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Maximum duration of a TLS handshake, from the accepted connection on. Clients give up after 10 seconds by default.
    /// </summary>
    public static readonly TimeSpan TlsHandshakeTime = TimeSpan.FromSeconds(30);

    /// <summary>How long a refused client may take to read the reason and to close the connection.</summary>
    public static readonly TimeSpan RefusedClientTime = TimeSpan.FromSeconds(2);

    /// <summary>Bytes of a refused client that are read and ignored at a time.</summary>
    public const int RefusedReadBytes = 1024;

    /// <summary>
    /// Minimum interval of warnings about refused clients of a listener. Short, since somebody who sets up a client looks for them.
    /// </summary>
    public static readonly TimeSpan RefusalWarning = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Number of warnings about refused clients of a listener that may follow each other at once. Enough for somebody who tries different
    /// settings, and for a few clients at a time.
    /// </summary>
    public const int RefusalsAtOnce = 20;

    /// <summary>Pause after a failed accept. Without it the loop would spin while the process has no free descriptors.</summary>
    public static readonly TimeSpan AcceptRetry = TimeSpan.FromMilliseconds(100);

    /// <summary>Time for which a node with a backup keeps the newest deleted records of a log. A restore point is saved at once.</summary>
    public const long DeletedTailKeptMs = 30_000;
}
