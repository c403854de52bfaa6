using System.Runtime.CompilerServices;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.ObjectStores;

/// <summary>
/// Provides what all real stores share: it checks keys and adds the prefix, bounds the time of each call and the memory of uploads, and
/// turns failures into <see cref="ObjectStoreException"/>. A derived class makes the requests, with names: keys after their prefix.
/// </summary>
/// <param name="address">The URL with the prefix, without secrets.</param>
/// <param name="prefix">The text that precedes every key. No slash is added.</param>
/// <param name="callTime">How long a call may take, with its retries.</param>
/// <param name="scheduler">The scheduler.</param>
public abstract class BoundedObjectStore(string address, string prefix, TimeSpan callTime, IScheduler scheduler) : IObjectStore
{
    /// <summary>The time of a call unless another is set. A part of 8 MiB then needs 140 KB/s.</summary>
    public static readonly TimeSpan DefaultCallTime = TimeSpan.FromSeconds(60);

    private volatile bool isEncryptionConfirmed;

    /// <inheritdoc/>
    public string Address => address;

    /// <summary>Gets the scheduler.</summary>
    protected internal IScheduler Scheduler => scheduler;

    /// <summary>Gets the size of the parts of an upload. With the default, the 10,000 parts of S3 hold 78 GiB.</summary>
    protected virtual int PartBytes => 8 * 1024 * 1024;

    /// <summary>Gets how many objects one call deletes.</summary>
    protected abstract int DeleteBatch { get; }

    private string Prefix => prefix;

    /// <inheritdoc/>
    public async Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        await CallAsync("write", key, limit => WriteAsync(NameOf(key), content, replaces: true, limit), cancellation);

    /// <inheritdoc/>
    public Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        CallAsync("write", key, limit => WriteAsync(NameOf(key), content, replaces: false, limit), cancellation);

    /// <inheritdoc/>
    public IObjectUpload BeginUpload(string key)
    {
        string name = NameOf(key);
        return BeginUpload(key, CreateParts(name), (content, replaces, limit) => WriteAsync(name, content, replaces, limit));
    }

    /// <inheritdoc/>
    public Task<int> ReadAsync(string key, long position, Memory<byte> target, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        // HTTP has no empty range.
        return target.IsEmpty
            ? Task.FromResult(0)
            : CallAsync("read", key, limit => ReadRangeAsync(NameOf(key), position, target, limit), cancellation);
    }

    /// <inheritdoc/>
    public async Task<byte[]?> GetAsync(string key, int maxBytes, CancellationToken cancellation)
    {
        try
        {
            return await CallAsync("read", key, limit => ReadWholeAsync(NameOf(key), maxBytes, limit), cancellation);
        }
        catch (ObjectStoreException failure) when (failure.Failure == ObjectStoreFailure.NoSuchObject)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        ObjectKeys.CheckPrefix(prefix, address);
        ListPage next = ListNames(Prefix + prefix);
        while (await CallAsync("list", prefix + "*", limit => next(limit), cancellation) is { } page)
        {
            // A name that is no key, such as the marker of a folder, could be neither read nor deleted.
            foreach (ObjectInfo found in page.Select(named => named with { Key = named.Key[Prefix.Length..] }))
            {
                if (ObjectKeys.FindProblem(found.Key) is null)
                    yield return found;
            }
        }
    }

    /// <inheritdoc/>
    public async Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation)
    {
        string[] names = [.. keys.Select(NameOf)];
        foreach (string[] batch in names.Chunk(DeleteBatch))
        {
            string subject = batch[0][Prefix.Length..] + (batch.Length > 1 ? $" and {batch.Length - 1} more" : "");
            await CallAsync("delete", subject, limit => RemoveAsync(batch, limit), cancellation);
        }
    }

    /// <inheritdoc/>
    public Task AbortUploadsAsync(string key, CancellationToken cancellation) =>
        CallAsync("discard the uploads of", key, limit => RemoveUploadsAsync(NameOf(key), limit), cancellation);

    /// <inheritdoc/>
    public void Dispose()
    {
        Close();
        GC.SuppressFinalize(this);
    }

    /// <summary>Returns the next page of a listing, which may be empty, or null after the last.</summary>
    protected delegate Task<IReadOnlyList<ObjectInfo>?> ListPage(CancellationToken cancellation);

    /// <summary>Throws if an object is larger than its reader allows.</summary>
    protected internal static void CheckSize(long sizeBytes, int maxBytes)
    {
        if (sizeBytes > maxBytes)
            throw new StoreRefusal(ObjectStoreFailure.Invalid, $"it has {sizeBytes} bytes, and at most {maxBytes} are expected");
    }

    /// <summary>Awaits the clean-up after a failure, which its own failure must not hide.</summary>
    protected static async Task IgnoreFailureAsync(Task cleaning) =>
        await cleaning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>
    /// Begins a request of an SDK on a thread for stores: before its first await an SDK hashes the content, and may block while it finds
    /// credentials. The request must observe the cancellation, since it may begin after this call has ended.
    /// </summary>
    protected async Task<T> BeginOffThreadAsync<T>(Func<Task<T>> request, CancellationToken cancellation)
    {
        Task<T>? begun = null;
        await scheduler.RunBlockingOn("object stores", () => begun = request()).WaitAsync(cancellation);
        return await begun!;
    }

    /// <summary>
    /// Returns when the service has confirmed server-side encryption, for an empty object. Some services ignore the request for it, and no
    /// data may reach those.
    /// </summary>
    /// <param name="setting">The key that asks for encryption.</param>
    /// <param name="writeEmpty">Writes an empty object under a name, and returns whether the answer confirms the encryption.</param>
    /// <param name="cancellation">Ends the requests.</param>
    protected async Task RequireEncryptionAsync(string setting, Func<string, Task<bool>> writeEmpty, CancellationToken cancellation)
    {
        if (isEncryptionConfirmed)
            return;
        string name = Prefix + OwnObjects.CheckPrefix + "encryption";
        bool isConfirmed = await writeEmpty(name);
        await IgnoreFailureAsync(RemoveAsync([name], cancellation));
        if (!isConfirmed)
            throw new StoreRefusal(
                ObjectStoreFailure.Invalid,
                $"the service ignores {setting}. Turn on its encryption, or remove that key"
            );
        isEncryptionConfirmed = true;
    }

    /// <summary>Begins an upload with given requests.</summary>
    protected IObjectUpload BeginUpload(string key, IUploadParts parts, WholeWrite put) =>
        new PartedUpload(this, key, PartBytes, parts, put);

    /// <summary>Writes an object. Returns false if it exists and may not be replaced.</summary>
    protected abstract Task<bool> WriteAsync(string name, ReadOnlyMemory<byte> content, bool replaces, CancellationToken cancellation);

    /// <summary>Prepares an upload without a request.</summary>
    protected abstract IUploadParts CreateParts(string name);

    /// <summary>Reads a range that is not empty. Must not touch the target after it has returned or thrown.</summary>
    protected abstract Task<int> ReadRangeAsync(string name, long position, Memory<byte> target, CancellationToken cancellation);

    /// <summary>Reads an object. A missing one is a failure.</summary>
    protected abstract Task<byte[]> ReadWholeAsync(string name, int maxBytes, CancellationToken cancellation);

    /// <summary>Prepares a listing of the names that begin with a text, without a request.</summary>
    protected abstract ListPage ListNames(string start);

    /// <summary>Deletes at most <see cref="DeleteBatch"/> objects.</summary>
    protected abstract Task RemoveAsync(string[] names, CancellationToken cancellation);

    /// <summary>Removes the unfinished uploads of a name.</summary>
    protected abstract Task RemoveUploadsAsync(string name, CancellationToken cancellation);

    /// <summary>Returns what an exception of a request means, or null if it is a bug.</summary>
    protected abstract StoreRefusal? Explain(Exception failure);

    /// <summary>Closes the connections.</summary>
    protected virtual void Close() { }

    internal async Task CallAsync(string action, string subject, Func<CancellationToken, Task> call, CancellationToken cancellation) =>
        await CallAsync(
            action,
            subject,
            async limit =>
            {
                await call(limit);
                return true;
            },
            cancellation
        );

    /// <summary>Makes the requests of one call within its time, and turns their failures into <see cref="ObjectStoreException"/>.</summary>
    protected internal async Task<T> CallAsync<T>(
        string action,
        string subject,
        Func<CancellationToken, Task<T>> call,
        CancellationToken cancellation
    )
    {
        cancellation.ThrowIfCancellationRequested();
        using var timeout = new CancellationTokenSource(callTime, scheduler.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            return await call(limit.Token);
        }
        catch (Exception failure) when (failure is not ObjectStoreException)
        {
            cancellation.ThrowIfCancellationRequested();
            StoreRefusal? refusal = (timeout.IsCancellationRequested ? new TimeoutException() : failure) switch
            {
                OperationCanceledException or TimeoutException => new(
                    ObjectStoreFailure.Unavailable,
                    "no answer in time. Check the object store and the network to it"
                ),
                ObjectDisposedException => new(ObjectStoreFailure.Unavailable, "it has been closed"),
                _ => failure as StoreRefusal ?? Explain(failure),
            };
            if (refusal is null)
                throw;
            // Without the inner exception: those of SDKs quote responses, which can echo signatures and tokens.
            throw new ObjectStoreException(refusal.Failure, $"cannot {action} {subject} in the object store {address}: {refusal.Message}");
        }
    }

    /// <summary>Checks a key, and returns it after the prefix.</summary>
    protected string NameOf(string key)
    {
        ObjectKeys.Check(key, address);
        return Prefix + key;
    }
}

/// <summary>The exception with which a store tells <see cref="BoundedObjectStore"/> why a request failed, and what to do.</summary>
#pragma warning disable CA1710 // It never reaches callers, and is mostly returned as a value.
public sealed class StoreRefusal(ObjectStoreFailure failure, string reason) : Exception(reason)
#pragma warning restore CA1710
{
    /// <summary>Gets the kind of failure.</summary>
    public ObjectStoreFailure Failure { get; } = failure;
}
