using Moldau.Broker.Requests.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Requests;

/// <summary>The kinds of listeners that an API is served on.</summary>
[Flags]
internal enum ListenerKind
{
    /// <summary>Listeners for clients and brokers.</summary>
    Broker = 1,

    /// <summary>Listeners named by <c>controller.listener.names</c>.</summary>
    Controller = 2,

    /// <summary>Every listener.</summary>
    Both = Broker | Controller,
}

/// <summary>
/// Handles one API of the wire protocol. A node has one instance for each API; the state of a request is in its
/// <see cref="RequestContext"/>. Derive from <see cref="ApiHandler{TRequest,TResponse}"/>.
/// </summary>
internal abstract class ApiHandler(ApiKey key, short minVersion, short maxVersion, ListenerKind listeners)
{
    private static readonly string[] ReadingVerbs = ["List", "Describe"];

    private readonly bool fetches = key.ToString().Contains("Fetch", StringComparison.Ordinal);

    public ApiKey Key { get; } = key;

    /// <summary>Gets Kafka's name of the API, for logs and metrics.</summary>
    public string Name { get; } = key.ToString();

    /// <summary>Gets the lowest version that is served.</summary>
    public short MinVersion { get; } = minVersion;

    /// <summary>Gets the highest version that is served.</summary>
    public short MaxVersion { get; } = maxVersion;

    /// <summary>Gets the listeners that serve the API.</summary>
    public ListenerKind Listeners { get; } = listeners;

    /// <summary>
    /// Gets the lowest version in ApiVersions responses. Below <see cref="MinVersion"/> only where clients would otherwise draw wrong
    /// conclusions, as with Produce.
    /// </summary>
    public virtual short AdvertisedMinVersion => MinVersion;

    /// <summary>Gets whether the API lists or describes, so that its responses can grow with the cluster or its state.</summary>
    public bool Describes { get; } =
        key is ApiKey.Metadata or ApiKey.OffsetFetch || ReadingVerbs.Any(verb => key.ToString().Contains(verb, StringComparison.Ordinal));

    /// <summary>Gets whether a small request can have a large response: that of a fetch, or of an API that lists or describes.</summary>
    public bool HasLargeResponses => Describes || fetches;

    /// <summary>Gets whether requests contain <see cref="RecordBytes"/>, which are slices of the received frame.</summary>
    public virtual bool HoldsFrame => false;

    /// <summary>
    /// Gets whether this node checks the permission without which a request is refused as a whole (<see cref="PermissionTable"/>). False
    /// where the active controller does, which may be another node.
    /// </summary>
    public virtual bool ChecksRequests => true;

    /// <summary>
    /// Returns whether a listener serves the API. A listener of both kinds is one for clients: APIs that only nodes send each other are not
    /// served there.
    /// </summary>
    public bool IsServedOn(ListenerKind listener) =>
        (Listeners & (listener == ListenerKind.Controller ? ListenerKind.Controller : ListenerKind.Broker)) != 0;

    /// <summary>
    /// Fills the response to a request that is refused as a whole. Override it for responses that have errors of single items only: without
    /// an error to send, the connection is closed.
    /// </summary>
    internal virtual void Refuse(RequestContext context, ErrorCode error) => context.ClosesConnection = !context.TryFail(error);

    /// <summary>Returns an entry of the response for each name that a check has refused.</summary>
    protected static IEnumerable<T> Refusals<T>(ILookup<ErrorCode, string> names, Func<string, ErrorCode, T> entry) =>
        names.Where(static same => same.Key != ErrorCode.None).SelectMany(same => same.Select(name => entry(name, same.Key)));

    /// <summary>Returns a recycled or new context for the next request, whose size is given if it may be large.</summary>
    internal abstract RequestContext Rent(ClientConnection connection, int frameBytes = 0);
}

/// <summary>
/// The base class of handlers. <see cref="HandleAsync"/> fills the response of the context; the connection sends responses in the order of
/// the requests. The requests of one connection are handled one at a time, as in Kafka: the next one begins when <see cref="HandleAsync"/>
/// has completed or has called <see cref="RequestContext.AllowNextRequest"/>.
/// Outcomes are error codes in the response. An exception is a bug: it is logged, and the request fails
/// (<see cref="IResponseOwner.RequestFailed"/>).
/// </summary>
internal abstract class ApiHandler<TRequest, TResponse>(
    ApiKey key,
    short minVersion,
    short maxVersion,
    ListenerKind listeners = ListenerKind.Broker
) : ApiHandler(key, minVersion, maxVersion, listeners)
    where TRequest : class, IRequest<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    /// <summary>Maximum number of idle request contexts that are kept for each API.</summary>
    private const int IdleContextsPerApi = 64;

    /// <summary>How many more each socket thread keeps.</summary>
    private const int IdleContextsPerLoop = 4;

    /// <summary>Maximum number of contexts that are too large for the pool, and are used again unless they have been collected.</summary>
    private const int LargeContexts = 8;

    /// <summary>Maximum number of small responses in a row for which the context of a large description is used.</summary>
    private const int SmallResponsesMax = 16;

    /// <summary>
    /// Size of a request or response, without records, beyond which its context is not pooled: the context would keep the arrays of a large
    /// message.
    /// </summary>
    private const int RecycledMessageBytes = 256 * 1024;

    /// <summary>The same for the many APIs that list or describe, which are not on the data path.</summary>
    private const int RecycledDescriptionBytes = 4 * 1024;

    // Only producers keep many requests of one loop waiting whose contexts are small.
    private readonly LoopPool<Context> idle = new(key == ApiKey.Produce ? IdleContextsPerApi : IdleContextsPerLoop, IdleContextsPerApi);

    // The last contexts that were too large for the pool. New objects for each such request would outlive the youngest generation, and
    // collecting them would cost as much as the request. Weak, so that they take no memory that is needed.
    private readonly WeakReference<Context>?[] large = new WeakReference<Context>?[LargeContexts];

    /// <summary>
    /// Handles a request: reads <c>context.Request</c> and fills <c>context.Response</c>, whose fields have their defaults. Runs on the
    /// network thread until its first await and must not block. <see cref="RecordBytes"/> of the request are valid until the returned task
    /// completes or <see cref="RequestContext.AllowNextRequest"/> is called.
    /// </summary>
    protected internal abstract ValueTask HandleAsync(Context context);

    internal override RequestContext Rent(ClientConnection connection, int frameBytes = 0)
    {
        Context context = TakeLarge(frameBytes) ?? idle.Take() ?? new Context(this);
        context.Begin(connection);
        return context;
    }

    // Also empties the slots of contexts that have been collected.
    private Context? TakeLarge(int frameBytes)
    {
        foreach (ref WeakReference<Context>? slot in large.AsSpan())
        {
            if (slot is not { } kept)
                continue;
            bool isWanted = !kept.TryGetTarget(out Context? context) || context.Suits(frameBytes);
            if (isWanted && Interlocked.CompareExchange(ref slot, null, kept) == kept && context is not null)
                return context;
        }

        return null;
    }

    private void KeepLarge(Context context) => large[Math.Max(0, Array.IndexOf(large, null))] = context.Weakly;

    internal sealed class Context(ApiHandler<TRequest, TResponse> handler) : RequestContext<TRequest, TResponse>
    {
        // The size of its largest request with which it was too large for the pool; 0 if there was none.
        private int largestFrameBytes;

        // The responses since its last one that was too large for the pool.
        private int smallResponses;

        internal override ApiHandler Handler => handler;

        internal WeakReference<Context> Weakly => field ??= new(this);

        internal override ValueTask HandleAsync() => handler.HandleAsync(this);

        /// <summary>Marks the context as too large for the pool.</summary>
        internal void KeepOutOfPool() => largestFrameBytes = Math.Max(largestFrameBytes, FrameBytes);

        /// <summary>Returns whether a request may need a context that is too large for the pool. A description grows with the cluster.</summary>
        internal bool Suits(int frameBytes) =>
            largestFrameBytes > RecycledDescriptionBytes ? frameBytes > largestFrameBytes / 2 : handler.Describes;

        internal override void Release()
        {
            Reserved?.Dispose();
            Reserved = null;
            // A large message without records has many array elements, which a recycled one would keep.
            int recycledBytes = handler.Describes ? RecycledDescriptionBytes : RecycledMessageBytes;
            if ((FrameBytes > recycledBytes && !handler.HoldsFrame) || ResponseBytes > recycledBytes)
                KeepOutOfPool();
            // Small requests have no lease for the objects of a large description, and must not keep them alive.
            smallResponses = ResponseBytes > recycledBytes ? 0 : smallResponses + 1;
            bool isWorthKeeping =
                largestFrameBytes > RecycledDescriptionBytes
                || (handler.Describes && ResponseBytes <= RecycledMessageBytes && smallResponses <= SmallResponsesMax);
            Response.Reset();
            if (largestFrameBytes == 0)
                handler.idle.TryReturn(this);
            else if (isWorthKeeping)
                handler.KeepLarge(this);
        }
    }
}
