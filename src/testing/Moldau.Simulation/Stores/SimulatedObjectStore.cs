using System.Runtime.CompilerServices;
using Moldau.ObjectStores;
using Moldau.Runtime;

namespace Moldau.Simulation;

/// <summary>Describes a request to a <see cref="SimulatedObjectStore"/>.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Key">The key; the prefix of a listing; the first key of a deletion.</param>
/// <param name="Position">Where a read begins.</param>
/// <param name="Bytes">How many bytes are written, or asked for by a read of a range.</param>
public readonly record struct StoreRequest(StoreRequestKind Kind, string Key, long Position = 0, long Bytes = 0);

/// <summary>
/// Represents a store that is slow, fails, throttles and loses answers, by a seed. At first it does none of that. The nodes of a cluster
/// share one, on the scheduler of <see cref="SimulatedWorld.Driver"/>; disposing it does nothing. Thread-safe, so that it also works on the
/// real scheduler. A request takes effect between its call and its answer, and not at all if its process ends before.
/// </summary>
/// <param name="scheduler">The scheduler whose time passes.</param>
/// <param name="seed">The seed of its faults, and of the order of listings.</param>
/// <param name="inner">The store that holds the objects, which stays the caller's; by default a <see cref="MemoryObjectStore"/>.</param>
public sealed class SimulatedObjectStore(IScheduler scheduler, ulong seed = 0, IObjectStore? inner = null) : IObjectStore
{
    private readonly Lock gate = new();
    private readonly SeededRandom random = new(seed);
    private readonly long[] requests = new long[Enum.GetValues<StoreRequestKind>().Length];
    private readonly long[] bytes = new long[Enum.GetValues<StoreRequestKind>().Length];

    /// <summary>Gets the store that holds the objects. Its use is not delayed, failed or counted.</summary>
    public IObjectStore Inner { get; } = inner ?? new MemoryObjectStore(scheduler.Time);

    /// <summary>Gets <see cref="Inner"/>, if it is in memory.</summary>
    public MemoryObjectStore Memory => (MemoryObjectStore)Inner;

    /// <inheritdoc/>
    public string Address => Inner.Address;

    /// <summary>Gets or sets the time to the first byte of an answer.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>Gets or sets the most that is added to the latency at random, so that requests overtake each other.</summary>
    public TimeSpan Jitter { get; set; }

    /// <summary>Gets or sets the bandwidth of each request; 0 for no limit.</summary>
    public long BytesPerSecond { get; set; }

    /// <summary>Gets or sets whether all requests fail as <see cref="ObjectStoreFailure.Unavailable"/>, also those on their way.</summary>
    public bool IsDown { get; set; }

    /// <summary>Gets or sets how many of 1000 requests fail without effect. A deletion may have deleted some of its objects.</summary>
    public int FailurePermille { get; set; }

    /// <summary>Gets or sets how many of 1000 requests fail as <see cref="ObjectStoreFailure.Throttled"/>.</summary>
    public int ThrottlePermille { get; set; }

    /// <summary>
    /// Gets or sets how many of 1000 requests take effect and then fail. Half of such conditional puts return false instead, as after a
    /// retry inside an SDK.
    /// </summary>
    public int LostAnswerPermille { get; set; }

    /// <summary>Gets or sets how many bytes of an upload make a request.</summary>
    public int PartBytes { get; set; } = 8 * 1024 * 1024;

    /// <summary>Gets or sets what is awaited before a request takes effect: it holds the request, or fails it by throwing.</summary>
    public Func<StoreRequest, Task>? BeforeRequest { get; set; }

    /// <summary>Gets or sets what is awaited after a request has taken effect: it holds the answer, or loses it by throwing.</summary>
    public Func<StoreRequest, Task>? AfterRequest { get; set; }

    /// <summary>Gets the number of all requests, failed ones included.</summary>
    public long Requests => Enum.GetValues<StoreRequestKind>().Sum(RequestsOf);

    /// <summary>Returns the number of requests of a kind, failed ones included. An upload of one part counts as a put.</summary>
    public long RequestsOf(StoreRequestKind kind) => Volatile.Read(ref requests[(int)kind]);

    /// <summary>Returns the bytes that requests of a kind have written or read.</summary>
    public long BytesOf(StoreRequestKind kind) => Volatile.Read(ref bytes[(int)kind]);

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        SendAsync(new(StoreRequestKind.Put, key, 0, content.Length), () => Inner.PutAsync(key, content, cancellation), cancellation);

    /// <inheritdoc/>
    public async Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        var request = new StoreRequest(StoreRequestKind.PutIfAbsent, key, 0, content.Length);
        bool isNew = await SendAsync(request, () => Inner.PutIfAbsentAsync(key, content, cancellation), _ => content.Length, cancellation);
        return isNew && !Chance(LostAnswerPermille / 2);
    }

    /// <inheritdoc/>
    public IObjectUpload BeginUpload(string key) => new Upload(this, key, Inner.BeginUpload(key));

    /// <inheritdoc/>
    public Task<int> ReadAsync(string key, long position, Memory<byte> target, CancellationToken cancellation) =>
        SendAsync(
            new(StoreRequestKind.Read, key, position, target.Length),
            () => Inner.ReadAsync(key, position, target, cancellation),
            static count => count,
            cancellation
        );

    /// <inheritdoc/>
    public Task<byte[]?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
        SendAsync(
            new(StoreRequestKind.Get, key),
            () => Inner.GetAsync(key, maxBytes, cancellation),
            static all => all?.Length ?? 0,
            cancellation
        );

    /// <inheritdoc/>
    public async IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        List<ObjectInfo> found = await SendAsync(
            new(StoreRequestKind.List, prefix),
            async () =>
            {
                List<ObjectInfo> all = [];
                await foreach (ObjectInfo each in Inner.ListAsync(prefix, cancellation))
                    all.Add(each);
                return all;
            },
            static _ => 0,
            cancellation
        );
        foreach (ObjectInfo each in Shuffle(found))
            yield return each;
    }

    /// <inheritdoc/>
    public async Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation)
    {
        if (keys.Count == 0)
            return;
        var request = new StoreRequest(StoreRequestKind.Delete, keys[0]);
        await SendAsync(request, DeleteAllOrSomeAsync, cancellation);

        async Task DeleteAllOrSomeAsync()
        {
            bool isCut = keys.Count > 1 && Chance(FailurePermille);
            await Inner.DeleteAsync(isCut ? [.. Shuffle(keys).Take(keys.Count / 2)] : keys, cancellation);
            if (isCut)
                throw Failure(ObjectStoreFailure.Unavailable, request, "it failed halfway");
        }
    }

    /// <inheritdoc/>
    public Task AbortUploadsAsync(string key, CancellationToken cancellation) =>
        SendAsync(new(StoreRequestKind.Abort, key), () => Inner.AbortUploadsAsync(key, cancellation), cancellation);

    /// <inheritdoc/>
    public void Dispose() { }

    // Not Task.WaitAsync, which may continue on the thread pool.
    private static async Task AwaitHookAsync(Task? hook, CancellationToken cancellation)
    {
        if (hook is { IsCompleted: false })
        {
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using CancellationTokenRegistration registration = cancellation.Register(() => ended.TrySetCanceled(cancellation));
            _ = ReportAsync(hook, ended);
            await ended.Task;
        }
        await (hook ?? Task.CompletedTask);

        static async Task ReportAsync(Task hook, TaskCompletionSource ended)
        {
            await hook.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            ended.TrySetResult();
        }
    }

    private async Task SendAsync(StoreRequest request, Func<Task> effect, CancellationToken cancellation) =>
        await SendAsync(
            request,
            async () =>
            {
                await effect();
                return request.Bytes;
            },
            static written => written,
            cancellation
        );

    private async Task<T> SendAsync<T>(StoreRequest request, Func<Task<T>> effect, Func<T, long> sizeOf, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        Interlocked.Increment(ref requests[(int)request.Kind]);
        bool isRead = request.Kind is StoreRequestKind.Read or StoreRequestKind.Get;
        // A read waits once: real timers are too coarse to split 20 ms.
        TimeSpan latency = Latency + DrawJitter();
        await PassAsync(isRead ? latency : latency / 2 + TimeOf(request.Bytes), cancellation);
        await AwaitHookAsync(BeforeRequest?.Invoke(request), cancellation);
        if (IsDown || Chance(FailurePermille))
            throw Failure(ObjectStoreFailure.Unavailable, request, IsDown ? "the object store is down" : "the object store failed");
        if (Chance(ThrottlePermille))
            throw Failure(ObjectStoreFailure.Throttled, request, "the object store asks for fewer requests");
        T result = await effect();
        long size = sizeOf(result);
        Interlocked.Add(ref bytes[(int)request.Kind], size);
        await AwaitHookAsync(AfterRequest?.Invoke(request), cancellation);
        await PassAsync(isRead ? TimeOf(size) : latency / 2, cancellation);
        bool isLost = IsDown || Chance(request.Kind == StoreRequestKind.PutIfAbsent ? LostAnswerPermille / 2 : LostAnswerPermille);
        return isLost ? throw Failure(ObjectStoreFailure.Unavailable, request, "the answer was lost") : result;
    }

    private Task PassAsync(TimeSpan time, CancellationToken cancellation) =>
        time > TimeSpan.Zero ? scheduler.Delay(time, cancellation) : Task.CompletedTask;

    private TimeSpan TimeOf(long size) => BytesPerSecond is > 0 and var rate ? TimeSpan.FromSeconds((double)size / rate) : TimeSpan.Zero;

    private TimeSpan DrawJitter()
    {
        lock (gate)
            return random.Between(TimeSpan.Zero, Jitter);
    }

    private bool Chance(int permille)
    {
        lock (gate)
            return random.Chance(permille);
    }

    private List<T> Shuffle<T>(IEnumerable<T> items)
    {
        lock (gate)
            return [.. items.OrderBy(_ => random.Next())];
    }

    private ObjectStoreException Failure(ObjectStoreFailure failure, StoreRequest request, string reason) =>
        new(failure, $"{request.Kind} of {request.Key} in the object store {Address}: {reason}");

    private sealed class Upload(SimulatedObjectStore store, string key, IObjectUpload inner) : IObjectUpload
    {
        private long unsent;
        private bool hasParts;
        private bool isOpen = true;

        public async ValueTask WriteAsync(ReadOnlyMemory<byte> content, CancellationToken cancellation)
        {
            Enter();
            await inner.WriteAsync(content, cancellation);
            for (unsent += content.Length; unsent > store.PartBytes; unsent -= store.PartBytes)
            {
                hasParts = true;
                await store.SendAsync(new(StoreRequestKind.Upload, key, 0, store.PartBytes), static () => Task.CompletedTask, cancellation);
            }
            isOpen = true;
        }

        public Task CompleteAsync(CancellationToken cancellation) => SendLastAsync(() => inner.CompleteAsync(cancellation), cancellation);

        public async Task<bool> CompleteIfAbsentAsync(CancellationToken cancellation)
        {
            bool isWritten = false;
            await SendLastAsync(async () => isWritten = await inner.CompleteIfAbsentAsync(cancellation), cancellation);
            return isWritten;
        }

        // The parts stay in a store that is down.
        public ValueTask DisposeAsync() => hasParts && store.IsDown && store.Inner is MemoryObjectStore ? default : inner.DisposeAsync();

        private Task SendLastAsync(Func<Task> complete, CancellationToken cancellation)
        {
            Enter();
            var request = new StoreRequest(hasParts ? StoreRequestKind.Upload : StoreRequestKind.Put, key, 0, unsent);
            return store.SendAsync(request, complete, cancellation);
        }

        private void Enter()
        {
            if (!isOpen)
                throw new InvalidOperationException($"the upload of {key} has failed, is complete or is in use");
            isOpen = false;
        }
    }
}
