using System.Globalization;
using System.IO.Hashing;
using Microsoft.Extensions.Logging;
using Moldau.ObjectStores;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Uploads files without ever replacing one, and lets the next one be assembled while the store finishes earlier ones.</summary>
internal sealed class FileUploads(IObjectStore store, StoredFiles stored, ILogger logger)
{
    // Each holds up to one part in memory.
    private const int PendingMax = 4;

    private readonly Queue<(TopicPartition Partition, Task Completion)> pending = [];

    /// <summary>Passes a file to the store. It is durable after <see cref="FinishAsync()"/>.</summary>
    /// <param name="lastOffset">The last offset in any of the files that are written together.</param>
    public async Task AddAsync(TopicPartition partition, DueFile file, long lastOffset, CancellationToken cancellation)
    {
        if (pending.Count >= PendingMax)
            await pending.Dequeue().Completion;
        IObjectUpload upload = store is ILabelingStore labels
            ? labels.BeginUpload(file.Key, lastOffset.ToString(CultureInfo.InvariantCulture))
            : store.BeginUpload(file.Key);
        XxHash128 hash = new();
        try
        {
            foreach (ReadOnlyMemory<byte> piece in file.Pieces)
            {
                hash.Append(piece.Span);
                await upload.WriteAsync(piece, cancellation);
            }
        }
        catch
        {
            await upload.DisposeAsync();
            throw;
        }
        pending.Enqueue((partition, CompleteAsync(upload, file, hash.GetCurrentHashAsUInt128(), cancellation)));
    }

    /// <summary>Waits for the files of a partition, so that no commit passes them.</summary>
    public Task FinishAsync(TopicPartition partition) =>
        pending.Any(each => each.Partition == partition) ? FinishAsync() : Task.CompletedTask;

    /// <summary>Waits for all uploads, also if one fails.</summary>
    /// <exception cref="RetriableException">A name is taken by a file with other records.</exception>
    public Task FinishAsync()
    {
        Task[] completions = [.. pending.Select(static each => each.Completion)];
        pending.Clear();
        return Task.WhenAll(completions);
    }

    private async Task CompleteAsync(IObjectUpload upload, DueFile file, UInt128 hash, CancellationToken cancellation)
    {
        bool isNew;
        await using (upload)
            isNew = await upload.CompleteIfAbsentAsync(cancellation);
        if (!isNew && !await stored.HasAsync(file.Key, hash, cancellation))
        {
            throw new RetriableException(
                $"{store.Address}/{file.Key} exists with other content, and is not replaced. Another connector or "
                    + "cluster writes to this folder, "
                    + "or the topic was created again: give this connector another topics.dir, or move the other files away"
            );
        }
        logger.FileWritten(file.Key, file.Records);
    }
}
