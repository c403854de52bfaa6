using Microsoft.Extensions.Logging;
using Moldau.ObjectStores;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Uploads files, and lets the next one be assembled while the store finishes earlier ones.</summary>
internal sealed class FileUploads(IObjectStore store, ILogger logger)
{
    // Each holds up to one part in memory.
    private const int PendingMax = 4;

    private readonly Queue<(TopicPartition Partition, Task Completion)> pending = [];

    /// <summary>Passes a file to the store. It is durable after <see cref="FinishAsync()"/>.</summary>
    public async Task AddAsync(
        TopicPartition partition,
        string key,
        int records,
        IEnumerable<ReadOnlyMemory<byte>> pieces,
        CancellationToken cancellation
    )
    {
        if (pending.Count >= PendingMax)
            await pending.Dequeue().Completion;
        IObjectUpload upload = store.BeginUpload(key);
        try
        {
            foreach (ReadOnlyMemory<byte> piece in pieces)
                await upload.WriteAsync(piece, cancellation);
        }
        catch
        {
            await upload.DisposeAsync();
            throw;
        }
        pending.Enqueue((partition, CompleteAsync(upload, key, records, cancellation)));
    }

    /// <summary>Waits for the files of a partition, so that its later files do not appear before them.</summary>
    public Task FinishAsync(TopicPartition partition) =>
        pending.Any(each => each.Partition == partition) ? FinishAsync() : Task.CompletedTask;

    /// <summary>Waits for all uploads, also if one fails: a late one could replace a file of the task's next attempt.</summary>
    public Task FinishAsync()
    {
        Task[] completions = [.. pending.Select(static each => each.Completion)];
        pending.Clear();
        return Task.WhenAll(completions);
    }

    private async Task CompleteAsync(IObjectUpload upload, string key, int records, CancellationToken cancellation)
    {
        await using (upload)
            await upload.CompleteAsync(cancellation);
        logger.FileWritten(key, records);
    }
}
