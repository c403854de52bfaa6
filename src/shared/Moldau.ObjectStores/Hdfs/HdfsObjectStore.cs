using System.Net;
using System.Text.Json;
using Moldau.ObjectStores.Folders;
using Moldau.Runtime;

namespace Moldau.ObjectStores.Hdfs;

/// <summary>
/// Represents a store in a folder of HDFS, which must exist. An upload that is cut leaves its part behind, so every object is written under
/// another name and renamed.
/// </summary>
internal sealed class HdfsObjectStore(StoreSettings settings, IScheduler scheduler)
    : BoundedObjectStore(AddressOf(settings), settings.Prefix, DefaultCallTime, scheduler)
{
    private readonly string root = RootOf(settings);
    private readonly WebHdfsClient client = new(
        NameNodesOf(settings),
        settings.Text(StoreKeys.HdfsToken) is { } token
            ? $"delegation={Uri.EscapeDataString(token)}"
            : $"user.name={Uri.EscapeDataString(UserOf(settings))}"
    )
    {
        Time = scheduler.Time,
    };

    private volatile bool hasSeenRoot;

    protected override int DeleteBatch => 16;

    protected override async Task<bool> WriteAsync(string name, ReadOnlyMemory<byte> content, bool replaces, CancellationToken cancellation)
    {
        string temporary = UploadNames.Create(Hidden(name), Scheduler);
        bool isPublished = false;
        try
        {
            await CreateAsync(temporary, new ReadOnlyMemoryContent(content), cancellation);
            return isPublished = await RenameAsync(temporary, name, replaces, cancellation);
        }
        finally
        {
            if (!isPublished)
                await IgnoreFailureAsync(RemoveAsync([temporary], cancellation));
        }
    }

    protected override IUploadParts CreateParts(string name) => new FileParts(this, name);

    protected override async Task<int> ReadRangeAsync(string name, long position, Memory<byte> target, CancellationToken cancellation)
    {
        try
        {
            using HttpResponseMessage response = await OpenAsync(name, $"OPEN&offset={position}&length={target.Length}", cancellation);
            Stream body = await response.Content.ReadAsStreamAsync(cancellation);
            return response.Content.Headers.ContentLength is { } length
                ? await HttpBodies.ReadRangeAsync(body, length, target, cancellation)
                : await body.ReadAtLeastAsync(target, target.Length, throwOnEndOfStream: false, cancellation);
        }
        catch (WebHdfsException failure) when (failure.Kind is "IOException" or "EOFException")
        {
            // A position past the end has no error of its own.
            if (await FindAsync(root + name, cancellation) is { } file && position >= file.SizeBytes)
                return 0;
            throw;
        }
    }

    protected override async Task<byte[]> ReadWholeAsync(string name, int maxBytes, CancellationToken cancellation)
    {
        using HttpResponseMessage response = await OpenAsync(name, "OPEN", cancellation);
        Stream body = await response.Content.ReadAsStreamAsync(cancellation);
        return await HttpBodies.ReadWholeAsync(body, response.Content.Headers.ContentLength ?? -1, maxBytes, cancellation);
    }

    protected override ListPage ListNames(string start)
    {
        var walk = new FolderWalk(start);
        (string? folder, string? after) = (null, null);
        return async cancellation =>
        {
            folder = after is null ? walk.Next() : folder;
            if (folder is null)
                return null;
            (List<FolderEntry> entries, after) = await ListFolderAsync(folder, after, cancellation);
            return walk.Take(folder, entries);
        };
    }

    protected override async Task RemoveAsync(string[] names, CancellationToken cancellation)
    {
        await CheckRootAsync(cancellation);
        bool[] deleted = await Task.WhenAll(names.Select(name => TryDeleteAsync(name, cancellation)));
        // Only around files that existed: DELETE would also take a file that has the name of such a folder.
        foreach (string name in names.Where((_, index) => deleted[index]).DistinctBy(FolderWalk.FolderOf))
        {
            foreach (string folder in FolderWalk.FoldersAround(name))
            {
                if (!await TryDeleteAsync(folder[..^1], cancellation))
                    break;
            }
        }
    }

    // Earlier releases did not hide their uploads.
    protected override async Task RemoveUploadsAsync(string name, CancellationToken cancellation)
    {
        string folder = FolderWalk.FolderOf(name);
        foreach (string file in (string[])[Hidden(name)[folder.Length..], name[folder.Length..]])
        {
            // Listings are sorted, so that the uploads follow their name.
            for (string? after = file; after?.StartsWith(file, StringComparison.Ordinal) == true; )
            {
                (List<FolderEntry> entries, after) = await ListFolderAsync(folder, after, cancellation);
                foreach (FolderEntry upload in entries.Where(entry => UploadNames.IsUploadOf(entry.Name, file)))
                    await RemoveAsync([folder + upload.Name], cancellation);
            }
        }
    }

    protected override StoreRefusal? Explain(Exception failure) =>
        failure switch
        {
            WebHdfsException answer => Explain(answer, $"{(int)answer.Status} {answer.Kind}: {settings.Quote(answer.Message)}"),
            HttpRequestException or IOException => new(
                ObjectStoreFailure.Unavailable,
                $"{settings.Quote(failure.Message)}. Check that the HTTP ports of the NameNode and the DataNodes can be reached"
            ),
            JsonException or KeyNotFoundException or InvalidOperationException or FormatException => new(
                ObjectStoreFailure.Invalid,
                "the answer is not that of WebHDFS. Check the address of the NameNode"
            ),
            _ => null,
        };

    protected override void Close() => client.Dispose();

    // Spark, Hive and MapReduce read every file of a folder, unless its name begins with a dot or an underscore.
    private static string Hidden(string name) => name.Insert(name.LastIndexOf('/') + 1, ".");

    private static Uri[] NameNodesOf(StoreSettings settings) =>
        [.. settings.Text(StoreKeys.HdfsEndpoints)!.Split(',').Select(static text => new Uri(text))];

    private static string RootOf(StoreSettings settings) => ("/" + settings.Text(StoreKeys.HdfsRoot)!.Trim('/')).TrimEnd('/') + "/";

    private static string UserOf(StoreSettings settings) =>
        settings.Text(StoreKeys.HdfsUser) ?? StoreSettings.Variable("HADOOP_USER_NAME") ?? Environment.UserName;

    private static string AddressOf(StoreSettings settings)
    {
        Uri first = NameNodesOf(settings)[0];
        string scheme = first.Scheme == Uri.UriSchemeHttps ? "swebhdfs" : "webhdfs";
        return $"{scheme}://{first.Host}:{first.Port}{RootOf(settings)}{settings.Prefix}".TrimEnd('/');
    }

    private static FolderEntry EntryOf(JsonElement status) =>
        new(
            $"{status.GetProperty("pathSuffix")}",
            status.GetProperty("type").ValueEquals("DIRECTORY"),
            status.GetProperty("length").GetInt64(),
            DateTimeOffset.FromUnixTimeMilliseconds(status.GetProperty("modificationTime").GetInt64())
        );

    private StoreRefusal Explain(WebHdfsException answer, string said) =>
        answer switch
        {
            { Kind: "AccessControlException" } => new(ObjectStoreFailure.Denied, $"{said}. Let {UserOf(settings)} read and write {root}"),
            { Status: HttpStatusCode.Unauthorized } or { Kind: "SecurityException" or "InvalidToken" or "AuthorizationException" } => new(
                ObjectStoreFailure.Denied,
                $"{said}. Give a user, or with Kerberos a valid token in {StoreKeys.HdfsToken}"
            ),
            { Status: HttpStatusCode.TooManyRequests } or { Kind: "RetriableException" } => new(ObjectStoreFailure.Throttled, said),
            { Status: < HttpStatusCode.InternalServerError, Kind: "" } => new(
                ObjectStoreFailure.NoSuchStore,
                $"{said}. Give the HTTP port of the NameNode, usually 9870"
            ),
            { Status: HttpStatusCode.BadRequest } or { Kind: "ParentNotDirectoryException" } => new(ObjectStoreFailure.Invalid, said),
            _ => new(ObjectStoreFailure.Unavailable, $"{said}. Check the state of HDFS"),
        };

    // Once. Without it a mistyped folder would read as empty, and be created by the first write.
    private async Task CheckRootAsync(CancellationToken cancellation)
    {
        if (!hasSeenRoot && await FindAsync(root, cancellation) is not { IsFolder: true })
            throw new StoreRefusal(ObjectStoreFailure.NoSuchStore, $"there is no folder {root}. Correct the path, or create it");
        hasSeenRoot = true;
    }

    private async Task CreateAsync(string name, HttpContent content, CancellationToken cancellation)
    {
        await CheckRootAsync(cancellation);
        (await client.TransferAsync(HttpMethod.Put, root + name, "CREATE&overwrite=false", content, cancellation)).Dispose();
    }

    private async Task<HttpResponseMessage> OpenAsync(string name, string operation, CancellationToken cancellation)
    {
        await CheckRootAsync(cancellation);
        try
        {
            return await client.TransferAsync(HttpMethod.Get, root + name, operation, null, cancellation);
        }
        catch (WebHdfsException failure) when (failure.IsMissing)
        {
            throw new StoreRefusal(ObjectStoreFailure.NoSuchObject, "there is no such file");
        }
    }

    private async Task<FolderEntry?> FindAsync(string path, CancellationToken cancellation)
    {
        try
        {
            return EntryOf((await client.AskAsync(HttpMethod.Get, path, "GETFILESTATUS", cancellation)).GetProperty("FileStatus"));
        }
        catch (WebHdfsException failure) when (failure.IsMissing)
        {
            return null;
        }
    }

    private async Task<(List<FolderEntry> Entries, string? After)> ListFolderAsync(
        string folder,
        string? after,
        CancellationToken cancellation
    )
    {
        await CheckRootAsync(cancellation);
        try
        {
            string operation = after is null ? "LISTSTATUS_BATCH" : $"LISTSTATUS_BATCH&startAfter={Uri.EscapeDataString(after)}";
            JsonElement page = (await client.AskAsync(HttpMethod.Get, root + folder, operation, cancellation)).GetProperty(
                "DirectoryListing"
            );
            JsonElement statuses = page.GetProperty("partialListing").GetProperty("FileStatuses").GetProperty("FileStatus");
            // A file is listed as one entry without a name.
            List<FolderEntry> entries = [.. statuses.EnumerateArray().Select(EntryOf).Where(static entry => entry.Name.Length > 0)];
            return (entries, entries.Count > 0 && page.GetProperty("remainingEntries").GetInt64() > 0 ? entries[^1].Name : null);
        }
        catch (WebHdfsException failure) when (failure.IsMissing)
        {
            return ([], null);
        }
    }

    private async Task<bool> TryDeleteAsync(string name, CancellationToken cancellation)
    {
        try
        {
            JsonElement answer = await client.AskAsync(HttpMethod.Delete, root + name, "DELETE&recursive=false", cancellation);
            return answer.GetProperty("boolean").GetBoolean();
        }
        catch (WebHdfsException failure) when (failure.IsMissing || failure.Kind == "PathIsNotEmptyDirectoryException")
        {
            return false;
        }
    }

    private async Task<bool> RenameAsync(string from, string to, bool replaces, CancellationToken cancellation)
    {
        // With an option HDFS replaces atomically, reports failures, and does not move the file into a folder of that name.
        string operation = $"RENAME&destination={Uri.EscapeDataString(root + to)}&renameoptions={(replaces ? "OVERWRITE" : "NONE")}";
        try
        {
            JsonElement answer = await client.AskAsync(HttpMethod.Put, root + from, operation, cancellation);
            if (answer.ValueKind == JsonValueKind.Undefined || answer.GetProperty("boolean").GetBoolean())
                return true;
        }
        catch (WebHdfsException failure) when (failure.Kind is "FileAlreadyExistsException" or "FileNotFoundException")
        {
            // The status of the target tells which it is.
        }
        return !replaces && await FindAsync(root + to, cancellation) is { IsFolder: false }
            ? false
            : throw new StoreRefusal(ObjectStoreFailure.Unavailable, $"the server did not rename {from}");
    }

    // All parts go into one request. APPEND fails in erasure-coded folders, and with fewer DataNodes than replicas.
#pragma warning disable CA1001 // The request disposes the body, and a source without a timer holds nothing.
    private sealed class FileParts(HdfsObjectStore store, string name) : IUploadParts
#pragma warning restore CA1001
    {
        private readonly string temporary = UploadNames.Create(Hidden(name), store.Scheduler);
        private readonly OpenBody body = new();
        private readonly CancellationTokenSource discarded = new();
        private Task? request;

        public async Task AddAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation)
        {
            request ??= store.CreateAsync(temporary, body, discarded.Token);
            await Task.WhenAny(request, body.Opened).WaitAsync(cancellation);
            // Only a failure ends the request before its body.
            if (request.IsCompleted)
                await request;
            Stream stream = await body.Opened;
            await stream.WriteAsync(part, cancellation);
            await stream.FlushAsync(cancellation);
        }

        public async Task<bool> CommitAsync(bool replaces, CancellationToken cancellation)
        {
            body.End();
            await request!.WaitAsync(cancellation);
            return await store.RenameAsync(temporary, name, replaces, cancellation);
        }

        public async Task DiscardAsync(CancellationToken cancellation)
        {
            discarded.Cancel();
            await IgnoreFailureAsync(request ?? Task.CompletedTask);
            await store.RemoveAsync([temporary], cancellation);
        }
    }
}
