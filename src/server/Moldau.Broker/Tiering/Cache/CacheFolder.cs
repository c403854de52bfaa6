using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Extracts;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>
/// Creates and deletes the files of the cache. They are never flushed, since no later run reads them. Methods that block are called
/// within <see cref="RunAsync"/>. Thread-safe.
/// </summary>
internal sealed class CacheFolder(ColdReadOptions options, IFileSystem files, IScheduler scheduler, ILogger logger)
{
    // Apache Kafka has the same folder. At its start it deletes files that end in .tmp, and fails on every other name that is not its own.
    private const string Suffix = OwnFiles.CacheSuffix;

    private readonly ConcurrentQueue<BlockFile> discarded = new();
    private readonly WarningLimiter warnings = new(scheduler.Time, TimeSpan.FromMinutes(1));
    private readonly string run = Convert.ToHexStringLower(RandomIds.Bytes(scheduler, 6));
    private long created;

    /// <summary>Gets the path of the folder for new files.</summary>
    public string Path => options.OtherFolder() ?? options.Folder;

    /// <summary>Runs work on the threads of this folder, so that it delays no log directory.</summary>
    public Task RunAsync(Action work) => scheduler.RunBlockingOn(Path, work);

    /// <summary>Runs work on the threads of this folder, and returns its result.</summary>
    public Task<T> ComputeAsync<T>(Func<T> work) => scheduler.ComputeOn(Path, work);

    /// <summary>Deletes the files of earlier runs. Blocking.</summary>
    public void DeleteLeftovers() =>
        Try(() =>
        {
            foreach (string name in files.DirectoryExists(Path) ? files.ListFiles(Path) : [])
            {
                if (name.EndsWith(Suffix, StringComparison.Ordinal) && !name.StartsWith(run, StringComparison.Ordinal))
                    Delete(System.IO.Path.Combine(Path, name));
            }
        });

    /// <summary>Writes a file, after deleting those whose space it takes. Blocking.</summary>
    /// <exception cref="TierException">The disk has failed or is full.</exception>
    public BlockFile Write(BlockLayout layout, ReadOnlySpan<byte> bytes)
    {
        DeleteDiscarded();
        string folder = Path,
            path = NextPathIn(folder);
        IFile? file = null;
        try
        {
            files.CreateDirectory(folder);
            file = files.Open(path, FileOpen.CreateEmpty);
            file.Write(0, bytes[..layout.Length]);
            return new BlockFile(file, new RepeatableRegion(file, bytes[..layout.Length]), layout, () => Delete(file, path));
        }
        catch (IOException failure)
        {
            Delete(file, path);
            throw new TierException($"Cannot write to the cache of cold reads in {folder}: {failure.Message}", failure);
        }
    }

    /// <summary>Creates an empty file that is no part of the cache.</summary>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public async Task<ScratchFile> CreateScratchAsync()
    {
        string folder = Path,
            path = NextPathIn(folder);
        IFile file = await ComputeAsync(() =>
        {
            files.CreateDirectory(folder);
            return files.Open(path, FileOpen.CreateEmpty);
        });
        return new ScratchFile(file, folder, options.HasSpace, () => Delete(path), scheduler);
    }

    /// <summary>
    /// Frees a block. A file is queued for deletion, which may block and so is not left to the socket thread that has sent it.
    /// </summary>
    public void Discard(BlockFile file)
    {
        if (file.IsInMemory)
            file.Free();
        else
            discarded.Enqueue(file);
    }

    /// <summary>Deletes the discarded files.</summary>
    public Task DeleteDiscardedAsync() => discarded.IsEmpty ? Task.CompletedTask : RunAsync(DeleteDiscarded);

    /// <summary>Logs a failure of the disk.</summary>
    public void Report(IOException failure)
    {
        if (warnings.ShouldLog(out int times))
            logger.ColdCacheFailed(Path, failure.Message, times);
    }

    private string NextPathIn(string folder) => System.IO.Path.Combine(folder, $"{run}-{Interlocked.Increment(ref created)}{Suffix}");

    private void DeleteDiscarded()
    {
        while (discarded.TryDequeue(out BlockFile? file))
            file.Free();
    }

    private void Delete(IFile? file, string path)
    {
        file?.Dispose();
        Delete(path);
    }

    private void Delete(string path) => Try(() => files.DeleteFile(path));

    private void Try(Action work)
    {
        try
        {
            work();
        }
        catch (IOException failure)
        {
            Report(failure);
        }
    }
}
