using System.Buffers;
using Microsoft.Win32.SafeHandles;
using Moldau.ObjectStores.Folders;
using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.ObjectStores;

/// <summary>
/// Represents a store in a folder, also on NFS: an object is the file whose path is its key, as in Aiven's <c>FileSystemStorage</c>. The
/// folder must exist: one that is missing may be a volume that is not mounted. Files are used on threads of this store only. A folder whose
/// name is too long for file systems is spread over several (<see cref="LongFolders"/>).
/// </summary>
public sealed class DirectoryObjectStore : BoundedObjectStore
{
    private const int Threads = 16;
    private const int CopyBytes = 256 * 1024;

    private readonly ObjectFolder folder;

    // Held until the work has ended, also after its caller has given up: a hanging mount collects no queue.
    private readonly SemaphoreSlim threads = new(Threads);

    /// <summary>Initializes a store. Does not touch the disk.</summary>
    /// <param name="root">The folder.</param>
    /// <param name="scheduler">The scheduler.</param>
    /// <param name="prefix">The text that precedes every key. No slash is added.</param>
    /// <param name="callTime">How long a call may take.</param>
    public DirectoryObjectStore(string root, IScheduler scheduler, string prefix = "", TimeSpan? callTime = null)
        : base(AddressOf(root, prefix), prefix, callTime ?? DefaultCallTime, scheduler)
    {
        ObjectKeys.CheckPrefix(prefix, Address);
        folder = new ObjectFolder(Path.TrimEndingDirectorySeparator(Path.GetFullPath(root)));
    }

    /// <inheritdoc/>
    protected override int DeleteBatch => 100;

    /// <inheritdoc/>
    protected override async Task<bool> WriteAsync(string name, ReadOnlyMemory<byte> content, bool replaces, CancellationToken cancellation)
    {
        // Two steps: a write that outlives this call reads memory that the caller reuses, and must never be published.
        var file = new FileParts(this, LongFolders.PathOf(name));
        try
        {
            await file.AddAsync(content, cancellation);
            return await file.CommitAsync(replaces, cancellation);
        }
        catch
        {
            await IgnoreFailureAsync(file.DiscardAsync(cancellation));
            throw;
        }
    }

    /// <inheritdoc/>
    protected override IUploadParts CreateParts(string name) => new FileParts(this, LongFolders.PathOf(name));

    /// <inheritdoc/>
    protected override async Task<int> ReadRangeAsync(string name, long position, Memory<byte> target, CancellationToken cancellation)
    {
        var lent = new LentMemory(target);
        try
        {
            return await RunAsync(() => Copy(name, position, lent), cancellation);
        }
        finally
        {
            lent.Revoke();
        }
    }

    /// <inheritdoc/>
    protected override Task<byte[]> ReadWholeAsync(string name, int maxBytes, CancellationToken cancellation) =>
        RunAsync(
            () =>
            {
                using var file = new FileStream(folder.Open(LongFolders.PathOf(name)), FileAccess.Read, bufferSize: 0);
                CheckSize(file.Length, maxBytes);
                byte[] content = new byte[file.Length];
                file.ReadExactly(content);
                return content;
            },
            cancellation
        );

    /// <inheritdoc/>
    protected override ListPage ListNames(string start)
    {
        var walk = new FolderWalk(LongFolders.StartOf(start));
        return async cancellation =>
        {
            if (walk.Next() is not { } path)
                return null;
            return
            [
                .. walk.Take(path, await RunAsync(() => folder.List(path), cancellation))
                    .Select(static file => file with { Key = LongFolders.NameOf(file.Key) })
                    .Where(file => file.Key.StartsWith(start, StringComparison.Ordinal)),
            ];
        };
    }

    /// <inheritdoc/>
    protected override Task RemoveAsync(string[] names, CancellationToken cancellation) =>
        RunAsync(() => folder.Delete([.. names.Select(LongFolders.PathOf)]), cancellation);

    /// <inheritdoc/>
    protected override Task RemoveUploadsAsync(string name, CancellationToken cancellation) =>
        RunAsync(() => folder.Delete(folder.FindUploads(LongFolders.PathOf(name))), cancellation);

    /// <inheritdoc/>
    protected override StoreRefusal? Explain(Exception failure) =>
        failure switch
        {
            UnauthorizedAccessException
            or DiskException { Failure: DiskFailure.Denied }
            or IOException { HResult: ObjectFolder.ReadOnlyVolume } => new(
                ObjectStoreFailure.Denied,
                $"{failure.Message.TrimEnd('.')}. Let the user {Environment.UserName} read and write the folder"
            ),
            PathTooLongException => new(ObjectStoreFailure.Invalid, "the name is too long for the file system"),
            IOException => new(ObjectStoreFailure.Unavailable, $"{failure.Message.TrimEnd('.')}. Check the volume and its free space"),
            _ => null,
        };

    private static string AddressOf(string root, string prefix)
    {
        string path = Path.GetFullPath(root).Replace(Path.DirectorySeparatorChar, '/').TrimEnd('/');
        return $"file://{(path.StartsWith('/') ? "" : "/")}{path}/{prefix}".TrimEnd('/');
    }

    private int Copy(string name, long position, LentMemory target)
    {
        using SafeFileHandle file = folder.Open(LongFolders.PathOf(name));
        byte[] buffer = ArrayPool<byte>.Shared.Rent(CopyBytes);
        int done = 0;
        while (done < target.Length)
        {
            int count = RandomAccess.Read(file, buffer.AsSpan(0, Math.Min(CopyBytes, target.Length - done)), position + done);
            if (count == 0 || !target.TryWrite(done, buffer.AsSpan(0, count)))
                break;
            done += count;
        }
        ArrayPool<byte>.Shared.Return(buffer);
        return done;
    }

    private async Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        T result = default!;
        await RunAsync(new Action(() => result = work()), cancellation);
        return result;
    }

    private async Task RunAsync(Action work, CancellationToken cancellation)
    {
        await threads.WaitAsync(cancellation);
        Task running = Scheduler.RunBlockingOn($"store {folder.Root}", () =>
        {
            try
            {
                work();
            }
            finally
            {
                threads.Release();
            }
        });
        await running.WaitAsync(cancellation);
    }

    /// <summary>Guards the memory of a caller against a read that returns after the caller has given up.</summary>
    private sealed class LentMemory(Memory<byte> memory)
    {
        private readonly Lock gate = new();
        private bool isRevoked;

        public int Length => memory.Length;

        public bool TryWrite(int position, ReadOnlySpan<byte> bytes)
        {
            lock (gate)
                return !isRevoked && bytes.TryCopyTo(memory.Span[position..]);
        }

        public void Revoke()
        {
            lock (gate)
                isRevoked = true;
        }
    }

    private sealed class FileParts(DirectoryObjectStore store, string name) : IUploadParts
    {
        private readonly string temporary = UploadNames.Create(name, store.Scheduler);
        private long length;

        public async Task AddAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation)
        {
            long position = length;
            await store.RunAsync(() => store.folder.Write(temporary, position, part.Span), cancellation);
            length += part.Length;
        }

        public Task<bool> CommitAsync(bool replaces, CancellationToken cancellation) =>
            store.RunAsync(() => store.folder.Publish(temporary, name, replaces), cancellation);

        public Task DiscardAsync(CancellationToken cancellation) => store.RunAsync(() => store.folder.Delete([temporary]), cancellation);
    }
}
