using System.Runtime.CompilerServices;
using Moldau.ObjectStores;
using Moldau.Tables.Working;

namespace Moldau.Tables.Places;

/// <summary>
/// Represents the folder of one table, through which all its files are read, written and deleted. Keys are relative to it and cannot leave it.
/// Requests that may be repeated are, a few times. Thread-safe.
/// </summary>
internal sealed class TableFolder
{
    /// <summary>The size of the largest file that is read whole.</summary>
    public const int FileBytesMax = 256 * 1024 * 1024;

    private const int AttemptsMax = 4;

    private readonly WorkerContext context;
    private readonly Place place;
    private readonly string prefix;

    /// <exception cref="TableException">The location is not allowed.</exception>
    public TableFolder(WorkerContext context, Location location)
    {
        (place, prefix) = context.Places.Resolve(location);
        (this.context, Location) = (context, location);
    }

    public Location Location { get; }

    /// <summary>Gets whether the store removes unreferenced files itself, and lets nobody list or delete files, as S3 Tables does.</summary>
    public bool IsManaged => place.IsTableBucket;

    public string PathOf(string key) => Location.Path.Length == 0 ? $"{Location}{key}" : $"{Location}/{key}";

    /// <summary>Returns the key of a path in the metadata; null if the file is not in this folder.</summary>
    /// <remarks>
    /// Spark's Hadoop catalog names manifests as its warehouse is spelled, which on HDFS may be with or without a port, NameNode or scheme.
    /// </remarks>
    public string? FindKey(string path)
    {
        string? absolute = (Location.Scheme, path.Split('/')) switch
        {
            ("hdfs", ["hdfs:", "", _, .. var parts]) => string.Join('/', parts),
            ("hdfs", ["hdfs:" or "", .. var parts]) => string.Join('/', parts),
            _ => null,
        };
        return Location.KeyOf(Location.Find(absolute is null ? path : $"hdfs://{Location.Authority}/{absolute}"));
    }

    /// <exception cref="TableException">The file is not in this folder.</exception>
    public string KeyOf(string path) =>
        FindKey(path)
        ?? throw new TableException(TableFailure.NotAllowed, $"the table at {Location} refers to a file outside of its folder");

    public Task<byte[]?> FindAsync(string key, CancellationToken cancellation) =>
        RepeatAsync(key, () => place.Store.GetAsync(prefix + key, FileBytesMax, cancellation), cancellation);

    public async Task<byte[]> GetAsync(string key, CancellationToken cancellation) =>
        await FindAsync(key, cancellation)
        ?? throw new ObjectStoreException(ObjectStoreFailure.NoSuchObject, $"{PathOf(key)} does not exist");

    public async Task<byte[]> ReadAsync(string key, long position, long count, CancellationToken cancellation)
    {
        if (position < 0 || count is < 0 or > FileBytesMax)
            throw new InvalidDataException($"{key} has a part of {count} bytes at {position}");
        byte[] bytes = new byte[count];
        return await RepeatAsync(key, () => place.Store.ReadAsync(prefix + key, position, bytes, cancellation), cancellation) == count
            ? bytes
            : throw new InvalidDataException($"{key} ends before byte {position + count}");
    }

    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        RepeatAsync(key, () => DoneAsync(place.Store.PutAsync(prefix + key, content, cancellation)), cancellation);

    public async Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await CheckLinksAsync(key);
        return await place.Requests.RunAsync(() => place.Store.PutIfAbsentAsync(prefix + key, content, cancellation));
    }

    public async Task<IObjectUpload> BeginUploadAsync(string key)
    {
        await CheckLinksAsync(key);
        return place.Store.BeginUpload(prefix + key);
    }

    public async Task DeleteAsync(IEnumerable<string> keys, CancellationToken cancellation)
    {
        foreach (string[] some in keys.Chunk(100))
        {
            foreach (string key in some)
                await CheckLinksAsync(key);
            await RepeatAsync(
                "",
                () => DoneAsync(place.Store.DeleteAsync([.. some.Select(key => prefix + key)], cancellation)),
                cancellation
            );
        }
    }

    public async IAsyncEnumerable<string> ListAsync(string start, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await CheckLinksAsync(start);
        await foreach (ObjectInfo found in place.Store.ListAsync(prefix + start, cancellation))
            yield return found.Key[prefix.Length..];
    }

    public async Task<T> RepeatAsync<T>(string key, Func<Task<T>> request, CancellationToken cancellation)
    {
        await CheckLinksAsync(key);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await place.Requests.RunAsync(request);
            }
            catch (ObjectStoreException e)
                when (attempt < AttemptsMax && e.Failure is ObjectStoreFailure.Unavailable or ObjectStoreFailure.Throttled)
            {
                context.Logger.Retrying(Location.ToString(), e.Message);
                await context.Scheduler.Delay(context.Pacing.PauseAfter(attempt) / 4, cancellation);
            }
        }
    }

    private static async Task<bool> DoneAsync(Task request)
    {
        await request;
        return true;
    }

    // The place itself may be a link: the operator has named it.
    private Task CheckLinksAsync(string key) =>
        place.Folder is not { } path
            ? Task.CompletedTask
            : context.ComputeAsync(() =>
            {
                foreach (string part in (prefix + key).Split('/', StringSplitOptions.RemoveEmptyEntries))
                {
                    path = Path.Join(path, part);
                    if (IsLink(path))
                        throw new TableException(
                            TableFailure.NotAllowed,
                            $"{path} is a symbolic link, which could lead out of {place.Location}"
                        );
                }
            });

    private static bool IsLink(string path)
    {
        try
        {
            return new FileInfo(path).LinkTarget is not null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ObjectStoreException(ObjectStoreFailure.Denied, $"cannot examine {path}: {e.Message}");
        }
    }
}
