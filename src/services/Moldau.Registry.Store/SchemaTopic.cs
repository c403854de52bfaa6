using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Waiting;
using Moldau.Registry.State;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.ServiceSupport.Topics;

namespace Moldau.Registry.Store;

/// <summary>
/// Keeps a schema registry in the topic <c>_schemas</c>. Any number of nodes may serve it at the same time. Requests are handled on immutable
/// views, without a lock; only the records of changes are written one after the other. Thread-safe.
/// </summary>
internal sealed class SchemaTopic : IAsyncDisposable
{
    /// <summary>The transactional id of all registries. Brokers let no other producer write to the topic.</summary>
    public const string TransactionalId = "moldau-schema-registry";

    // Large schemas take a multiple of their size in memory.
    private const int SlowRequestsMax = 4;

    // How long a request for a known id waits for the newest state.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1),
        ProtectionInterval = TimeSpan.FromSeconds(5),
        LongestProtectionInterval = TimeSpan.FromMinutes(10);

    private readonly TimeSpan timeout;
    private readonly IScheduler scheduler;
    private readonly ILogger logger;
    private readonly TopicFollower<SchemaRegistry> follower;
    private readonly FencedWriter<SchemaRegistry> writer;
    private readonly Permits slowRequests = new(SlowRequestsMax);
    private readonly CancellationTokenSource stopping = new();
    private Task[] loops = [];

    /// <summary>Initializes a registry.</summary>
    /// <param name="client">The client, which the caller disposes afterwards.</param>
    /// <param name="timeout">How long a request waits for the cluster to read, and again to write.</param>
    /// <param name="options">The configuration of the registry.</param>
    /// <param name="scheduler">Runs the background work, and has the clock.</param>
    /// <param name="logger">The log.</param>
    public SchemaTopic(KafkaClient client, TimeSpan timeout, RegistryOptions options, IScheduler scheduler, ILogger logger)
    {
        (this.timeout, this.scheduler, this.logger) = (timeout, scheduler, logger);
        follower = new TopicFollower<SchemaRegistry>(new SchemaLog(client, timeout, options, logger), timeout, scheduler, logger);
        writer = new FencedWriter<SchemaRegistry>(client, follower, TransactionalId, scheduler, logger);
    }

    /// <summary>Returns the operation that a permission needs on its topic or on the cluster (docs/design/services.md#subjects).</summary>
    /// <remarks>Who may read or write the records of a topic may also describe it, and needs its schemas for that.</remarks>
    public static AclOperation OperationOf(RegistryPermission permission) =>
        permission.Operation switch
        {
            RegistryOperation.Read => AclOperation.Describe,
            RegistryOperation.Write => AclOperation.Write,
            RegistryOperation.Delete => AclOperation.Delete,
            _ => AclOperation.AlterConfigs,
        };

    /// <summary>Begins to follow the topic in the background. To call once, before the first request, which creates the topic.</summary>
    public void Start() =>
        loops = [
            scheduler.Start("schema registry", () => follower.RunAsync(stopping.Token)),
            scheduler.Start("schema ids", () => ProtectIdsAsync(stopping.Token)),
        ];

    /// <summary>
    /// Answers a request by the newest state of the topic. When it returns, changes are in the topic. While the cluster does not answer, known
    /// schemas are still found by their ids.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="access">What the sender may do; null: everything.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The topic cannot be read or written. A change may take effect all the same.</exception>
    public async Task<RegistryResponse> HandleAsync(RegistryRequest request, IRegistryAccess? access, CancellationToken cancellation)
    {
        PendingRequest pending = new(request, access);
        bool isLookup = pending.IsLookupByNumber;
        TopicView<SchemaRegistry>? newest = isLookup ? await TryReadAsync(Patience - follower.Silence, cancellation) : null;
        if (isLookup && newest is null && await FindKnownAsync(pending, cancellation) is { } known)
            return known;
        SchemaRegistry registry = newest?.State ?? await ReadAsync(cancellation);
        for (long begun = scheduler.Time.GetTimestamp(); ; registry = follower.View!.State)
        {
            RegistryResult result = await DecideAsync(registry, pending, cancellation);
            // A change in doubt may have undone what a request finds done. Writing settles that first.
            if (result.Records.Count == 0 && !(writer.IsInDoubt && pending.IsChange && result.Response.Status != 403))
                return result.Response;
            SchemaRegistry decided = registry;
            if (await WriteResultAsync(now => now == decided ? result : now.TryHandleQuickly(pending), cancellation) is { } written)
                return written.Response;
            if (scheduler.Time.GetElapsedTime(begun) > timeout)
                throw TimedOut("other changes of the subject have not left time for a comparison");
        }
    }

    /// <summary>Returns the newest state of the topic, which it creates if there is none.</summary>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public async Task<SchemaRegistry> ReadAsync(CancellationToken cancellation) =>
        (await WithinAsync($"the topic '{SchemaLog.Topic}' could not be read", follower.ReadAsync, cancellation)).State;

    /// <summary>Writes the records that a function makes of the newest state. The topic must have been read before.</summary>
    /// <exception cref="KafkaException">The topic cannot be written. The records may take effect all the same.</exception>
    public Task WriteAsync(Func<SchemaRegistry, IReadOnlyList<RegistryRecord>> decide, CancellationToken cancellation) =>
        WriteResultAsync(now => new RegistryResult(decide(now), new RegistryResponse(200, "")), cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        stopping.Cancel();
        // The scheduler has reported a loop that failed.
        foreach (Task loop in loops)
            await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await writer.DisposeAsync();
        follower.Dispose();
        stopping.Dispose();
    }

    private async Task<TopicView<SchemaRegistry>?> TryReadAsync(TimeSpan time, CancellationToken cancellation)
    {
        if (time <= TimeSpan.Zero)
            return null;
        using var over = new CancellationTokenSource(time, scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            return await follower.ReadAsync(either.Token);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    // Returns null if the last view has no such schema: that is no proof that there is none. A refusal is returned, since the caller may know
    // more permissions than it has passed.
    private async Task<RegistryResponse?> FindKnownAsync(PendingRequest pending, CancellationToken cancellation) =>
        follower.View is { } last && (await DecideAsync(last.State, pending, cancellation)).Response is { Status: 200 or 403 } response
            ? response
            : null;

    // Schemas of senders are parsed on threads for blocking work, and those that take long wait only for each other.
    private async Task<RegistryResult> DecideAsync(SchemaRegistry registry, PendingRequest pending, CancellationToken cancellation)
    {
        const string Threads = "schema registry";
        RegistryResult? result = null;
        if (pending.Request.Method == "GET" && pending.Request.Body.Length == 0)
            result = registry.TryHandleQuickly(pending);
        else if (pending.Request.Body.Length <= WorkBudget.QuickMax)
            result = await scheduler.ComputeOn(Threads, () => registry.TryHandleQuickly(pending));
        if (result is not null)
            return result;
        await WithinAsync("earlier requests with large schemas have not ended", AcquireAsync, cancellation);
        try
        {
            return await scheduler.ComputeOn(Threads, () => registry.Handle(pending));
        }
        finally
        {
            slowRequests.Release(1);
        }

        async Task<bool> AcquireAsync(CancellationToken token)
        {
            await slowRequests.AcquireAsync(1, token);
            return true;
        }
    }

    private Task<RegistryResult?> WriteResultAsync(Func<SchemaRegistry, RegistryResult?> decide, CancellationToken cancellation) =>
        WithinAsync(
            $"a change, which may still take effect, could not be written to the topic '{SchemaLog.Topic}' and read back",
            token => writer.WriteAsync(now => WithRecords(decide(now)), token),
            cancellation
        );

    private static (RegistryResult?, IReadOnlyList<ProducerRecord>) WithRecords(RegistryResult? result) =>
        (result, [.. (result?.Records ?? []).Select(static record => new ProducerRecord(SchemaLog.Topic, record.Key, record.Value))]);

    // Earlier versions and other registries delete schemas without these records, and compaction does not wait for the next change.
    private async Task ProtectIdsAsync(CancellationToken stopped)
    {
        Backoff pauses = new(scheduler, ProtectionInterval, LongestProtectionInterval);
        while (!stopped.IsCancellationRequested)
        {
            try
            {
                await scheduler.Delay(pauses.Next(), stopped);
                if (follower.View?.State.ProtectIds() is { Count: > 0 })
                    await WriteAsync(static now => now.ProtectIds(), stopped);
                pauses.Reset();
            }
            catch (KafkaException e)
            {
                logger.IdsNotProtected(e.Message);
            }
            catch (OperationCanceledException) when (stopped.IsCancellationRequested)
            {
                return;
            }
        }
    }

    // While the cluster does not answer, requests would pile up, and be carried out long after their senders have given up.
    private async Task<T> WithinAsync<T>(string failure, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource(timeout, scheduler.Time);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation, stopping.Token);
        try
        {
            return await work(any.Token);
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw TimedOut(failure);
        }
    }

    private KafkaTimeoutException TimedOut(string failure) => new($"{failure} within {timeout.TotalSeconds:0} s");
}
