using System.Runtime.CompilerServices;
using Moldau.ObjectStores;
using Moldau.Runtime;

namespace Moldau.Restore;

/// <summary>
/// Repeats the requests of a restore while a store is unavailable. A store that has never answered may have a wrong address, and gets less
/// time. Does not own the store. Thread-safe.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="scheduler">The scheduler.</param>
/// <param name="retrying">Called with each failure after which a request is repeated.</param>
internal sealed class RetryingStore(IObjectStore store, IScheduler scheduler, Action<ObjectStoreException>? retrying) : IObjectStore
{
    /// <summary>For how long a request is repeated.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private const int AttemptsBeforeFirstAnswer = 3;

    private readonly Backoff pauses = new(scheduler, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));
    private volatile bool hasAnswered;

    /// <inheritdoc/>
    public string Address => store.Address;

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        RepeatAsync(() => store.PutAsync(key, content, cancellation), cancellation);

    /// <inheritdoc/>
    public Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        AskAsync(() => store.PutIfAbsentAsync(key, content, cancellation), cancellation);

    /// <inheritdoc/>
    /// <remarks>An upload is not repeated: its bytes are not kept.</remarks>
    public IObjectUpload BeginUpload(string key) => store.BeginUpload(key);

    /// <inheritdoc/>
    public Task<int> ReadAsync(string key, long position, Memory<byte> target, CancellationToken cancellation) =>
        AskAsync(() => store.ReadAsync(key, position, target, cancellation), cancellation);

    /// <inheritdoc/>
    public Task<byte[]?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
        AskAsync(() => store.GetAsync(key, maxBytes, cancellation), cancellation);

    /// <inheritdoc/>
    public async IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (
            ObjectInfo each in await AskAsync(() => store.ListAsync(prefix, cancellation).ToListAsync(cancellation).AsTask(), cancellation)
        )
            yield return each;
    }

    /// <inheritdoc/>
    public Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation) =>
        RepeatAsync(() => store.DeleteAsync(keys, cancellation), cancellation);

    /// <inheritdoc/>
    public Task AbortUploadsAsync(string key, CancellationToken cancellation) =>
        RepeatAsync(() => store.AbortUploadsAsync(key, cancellation), cancellation);

    /// <inheritdoc/>
    public void Dispose() { }

    private async Task<T> AskAsync<T>(Func<Task<T>> request, CancellationToken cancellation)
    {
        T answer = default!;
        await RepeatAsync(async () => answer = await request(), cancellation);
        return answer;
    }

    private async Task RepeatAsync(Func<Task> request, CancellationToken cancellation)
    {
        long begun = scheduler.Time.GetTimestamp();
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await request();
                hasAnswered = true;
                return;
            }
            catch (ObjectStoreException failure)
                when (failure.Failure is ObjectStoreFailure.Unavailable or ObjectStoreFailure.Throttled
                    && (hasAnswered ? scheduler.Time.GetElapsedTime(begun) < Patience : attempt < AttemptsBeforeFirstAnswer)
                )
            {
                retrying?.Invoke(failure);
            }

            await scheduler.Delay(pauses.After(attempt - 1), cancellation);
        }
    }
}
