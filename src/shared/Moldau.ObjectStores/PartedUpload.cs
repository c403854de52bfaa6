namespace Moldau.ObjectStores;

/// <summary>Collects the bytes of an upload into parts, and holds one part in memory. An object of one part is written by a put.</summary>
internal sealed class PartedUpload(BoundedObjectStore store, string key, int partBytes, IUploadParts parts, WholeWrite put) : IObjectUpload
{
    // A node that stops must not wait long for a dead store.
    private static readonly TimeSpan DiscardTime = TimeSpan.FromSeconds(5);

    private byte[] buffer = [];
    private int length;
    private bool hasParts;

    // False while a request runs, and so after one has failed: the store may lack a part.
    private bool isOpen = true;

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        Enter();
        while (!content.IsEmpty)
        {
            if (length == partBytes)
                await SendPartAsync(cancellation);
            int count = Math.Min(content.Length, partBytes - length);
            if (length + count > buffer.Length)
                Array.Resize(ref buffer, (int)Math.Min(partBytes, Math.Max(length + count, buffer.Length * 4L)));
            content[..count].CopyTo(buffer.AsMemory(length));
            length += count;
            content = content[count..];
        }
        isOpen = true;
    }

    public Task CompleteAsync(CancellationToken cancellation) => CompleteAsync(replaces: true, cancellation);

    public Task<bool> CompleteIfAbsentAsync(CancellationToken cancellation) => CompleteAsync(replaces: false, cancellation);

    public async ValueTask DisposeAsync()
    {
        isOpen = false;
        buffer = [];
        if (!hasParts)
            return;
        hasParts = false;
        using var limit = new CancellationTokenSource(DiscardTime, store.Scheduler.Time);
        try
        {
            await store.CallAsync("discard the upload of", key, parts.DiscardAsync, limit.Token);
        }
        catch (Exception failure) when (failure is ObjectStoreException or OperationCanceledException)
        {
            // It would hide the failure for which the upload is discarded. AbortUploadsAsync removes the parts later.
        }
    }

    private async Task<bool> CompleteAsync(bool replaces, CancellationToken cancellation)
    {
        Enter();
        if (!hasParts)
            return await store.CallAsync("write", key, limit => put(buffer.AsMemory(0, length), replaces, limit), cancellation);
        await SendPartAsync(cancellation);
        bool isWritten = await store.CallAsync("write", key, limit => parts.CommitAsync(replaces, limit), cancellation);
        hasParts = !isWritten;
        return isWritten;
    }

    private void Enter()
    {
        if (!isOpen)
            throw new InvalidOperationException($"the upload of {key} has failed, is complete or is in use");
        isOpen = false;
    }

    private async Task SendPartAsync(CancellationToken cancellation)
    {
        hasParts = true;
        await store.CallAsync("write", key, limit => parts.AddAsync(buffer.AsMemory(0, length), limit), cancellation);
        length = 0;
    }
}
