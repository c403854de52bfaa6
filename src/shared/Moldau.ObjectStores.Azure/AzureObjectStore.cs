using System.Net.Sockets;
using Azure;
using Azure.Identity;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Moldau.Runtime;
using MsalServiceException = Microsoft.Identity.Client.MsalServiceException;

namespace Moldau.ObjectStores.Azure;

/// <summary>
/// Represents a store in a container of block blobs. Azure has no request that discards uncommitted blocks: it removes them after a week.
/// </summary>
internal sealed class AzureObjectStore(StoreSettings settings, IScheduler scheduler)
    : BoundedObjectStore(
        $"azure://{settings.Text(StoreKeys.Container)}/{settings.Prefix}".TrimEnd('/'),
        settings.Prefix,
        DefaultCallTime,
        scheduler
    )
{
    private readonly BlobContainerClient container = AzureConnection.Create(settings);
    private readonly string? scope = settings.Text(StoreKeys.EncryptionScope);

    protected override int PartBytes => settings.Number(StoreKeys.BlockSize) ?? base.PartBytes;

    protected override int DeleteBatch => 16;

    private string Service => container.Uri.Authority;

    /// <summary>Returns whether a login has failed because Entra ID cannot be reached, or is failing itself.</summary>
    public static bool IsOutage(Exception? failure) =>
        failure
            is SocketException
                or RequestFailedException { Status: 408 or 429 or >= 500 }
                or MsalServiceException { StatusCode: 408 or 429 or >= 500 }
        || (failure is not null && IsOutage(failure.InnerException));

    protected override async Task<bool> WriteAsync(string name, ReadOnlyMemory<byte> content, bool replaces, CancellationToken cancellation)
    {
        await CheckEncryptionAsync(cancellation);
        var options = new BlobUploadOptions { Conditions = ConditionsOf(replaces) };
        try
        {
            await BeginOffThreadAsync(() => Blob(name).UploadAsync(new ReadOnlyMemoryStream(content), options, cancellation), cancellation);
            return true;
        }
        catch (RequestFailedException failure) when (!replaces && IsTaken(failure))
        {
            return false;
        }
    }

    protected override IUploadParts CreateParts(string name) => new Blocks(this, name);

    protected override async Task<int> ReadRangeAsync(string name, long position, Memory<byte> target, CancellationToken cancellation)
    {
        try
        {
            using BlobDownloadStreamingResult result = await DownloadAsync(name, new HttpRange(position, target.Length), cancellation);
            return await HttpBodies.ReadRangeAsync(result.Content, result.Details.ContentLength, target, cancellation);
        }
        catch (RequestFailedException failure) when (failure.Status == 416)
        {
            return 0;
        }
    }

    protected override async Task<byte[]> ReadWholeAsync(string name, int maxBytes, CancellationToken cancellation)
    {
        using BlobDownloadStreamingResult result = await DownloadAsync(name, default, cancellation);
        return await HttpBodies.ReadWholeAsync(result.Content, result.Details.ContentLength, maxBytes, cancellation);
    }

    protected override ListPage ListNames(string start)
    {
        (string? marker, bool hasMore) = (null, true);
        return async cancellation =>
        {
            if (!hasMore)
                return null;
            Page<BlobItem> page = await BeginOffThreadAsync(
                () =>
                    container
                        .GetBlobsAsync(BlobTraits.Metadata, BlobStates.None, start, cancellation)
                        .AsPages(marker, 1000)
                        .FirstAsync(cancellation)
                        .AsTask(),
                cancellation
            );
            (marker, hasMore) = (page.ContinuationToken, !string.IsNullOrEmpty(page.ContinuationToken));
            // An account with a hierarchical namespace lists its folders as blobs.
            return
            [
                .. from blob in page.Values
                where blob.Metadata?.ContainsKey("hdi_isfolder") != true
                select new ObjectInfo(blob.Name, blob.Properties.ContentLength ?? 0, blob.Properties.LastModified ?? default)
                {
                    IsArchived = blob.Properties.AccessTier == AccessTier.Archive,
                },
            ];
        };
    }

    protected override Task RemoveAsync(string[] names, CancellationToken cancellation) =>
        Task.WhenAll(names.Select(name => RemoveIfPresentAsync(name, cancellation)));

    protected override Task RemoveUploadsAsync(string name, CancellationToken cancellation) => Task.CompletedTask;

    protected override StoreRefusal? Explain(Exception failure) =>
        failure switch
        {
            // The SDK has retried.
            AggregateException all => Explain(all.InnerExceptions[^1]),
            RequestFailedException { Status: > 0 } answer => Explain(
                answer,
                $"{Service} answers {settings.Quote($"{answer.Status} {answer.ErrorCode}: {answer.Message}")}"
            ),
            RequestFailedException or HttpRequestException or IOException or OperationCanceledException or System.Xml.XmlException => new(
                ObjectStoreFailure.Unavailable,
                $"{settings.Quote(failure.Message)}. Check that {Service} can be reached"
            ),
            // An outage of Entra ID is no wrong key.
            AuthenticationFailedException and not CredentialUnavailableException when IsOutage(failure) => new(
                ObjectStoreFailure.Unavailable,
                $"{settings.Quote(failure.GetBaseException().Message)}. Check that Entra ID can be reached"
            ),
            AuthenticationFailedException => new(
                ObjectStoreFailure.Denied,
                $"{settings.Quote(failure.Message)}. Set AZURE_STORAGE_KEY, or give the machine or pod an identity"
            ),
            _ => null,
        };

    private static BlobRequestConditions? ConditionsOf(bool replaces) => replaces ? null : new() { IfNoneMatch = ETag.All };

    private static bool IsTaken(RequestFailedException failure) => failure.ErrorCode is "BlobAlreadyExists" or "ConditionNotMet";

    private StoreRefusal Explain(RequestFailedException answer, string said) =>
        (answer.ErrorCode, answer.Status) switch
        {
            ("BlobNotFound", _) => new(ObjectStoreFailure.NoSuchObject, "there is no such blob"),
            ("BlobArchived" or "BlobBeingRehydrated", _) => new(
                ObjectStoreFailure.Archived,
                $"it is in the archive tier. Rehydrate it, and remove the rule that archives the blobs of the container {container.Name}"
            ),
            ("InvalidResourceName" or "OutOfRangeInput", _) or (_, 404) => new(
                ObjectStoreFailure.NoSuchStore,
                $"{said}. Correct the container {container.Name}, or create it"
            ),
            ("ServerBusy", _) or (_, 429) => new(ObjectStoreFailure.Throttled, said),
            (_, 401 or 403) => new(ObjectStoreFailure.Denied, $"{said}. Check the key, token or role for the container {container.Name}"),
            ("InvalidBlockList", _) or (_, 408 or 412 or >= 500) => new(ObjectStoreFailure.Unavailable, said),
            _ => new(ObjectStoreFailure.Invalid, said),
        };

    private BlockBlobClient Blob(string name) => container.GetBlockBlobClient(name);

    private Task CheckEncryptionAsync(CancellationToken cancellation) =>
        scope is null
            ? Task.CompletedTask
            : RequireEncryptionAsync(
                StoreKeys.EncryptionScope,
                async name =>
                {
                    BlobContentInfo written = await BeginOffThreadAsync(
                        () => Blob(name).UploadAsync(new ReadOnlyMemoryStream(default), new BlobUploadOptions(), cancellation),
                        cancellation
                    );
                    return string.Equals(written.EncryptionScope, scope, StringComparison.OrdinalIgnoreCase);
                },
                cancellation
            );

    private async Task<BlobDownloadStreamingResult> DownloadAsync(string name, HttpRange range, CancellationToken cancellation) =>
        await BeginOffThreadAsync(
            () => Blob(name).DownloadStreamingAsync(new BlobDownloadOptions { Range = range }, cancellation),
            cancellation
        );

    // Not DeleteIfExistsAsync, which also accepts a missing container.
    private async Task RemoveIfPresentAsync(string name, CancellationToken cancellation)
    {
        try
        {
            await BeginOffThreadAsync(
                () => Blob(name).DeleteAsync(DeleteSnapshotsOption.IncludeSnapshots, null, cancellation),
                cancellation
            );
        }
        catch (RequestFailedException failure) when (failure.ErrorCode == "BlobNotFound")
        {
            // It is gone already.
        }
    }

    private sealed class Blocks(AzureObjectStore store, string name) : IUploadParts
    {
        private readonly List<string> ids = [];

        public async Task AddAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation)
        {
            await store.CheckEncryptionAsync(cancellation);
            // Random, so that two uploads of a name do not replace each other's blocks.
            byte[] random = new byte[16];
            store.Scheduler.FillRandom(random);
            string id = Convert.ToBase64String(random);
            await store.BeginOffThreadAsync(
                () => store.Blob(name).StageBlockAsync(id, new ReadOnlyMemoryStream(part), options: null, cancellation),
                cancellation
            );
            ids.Add(id);
        }

        public async Task<bool> CommitAsync(bool replaces, CancellationToken cancellation)
        {
            var options = new CommitBlockListOptions { Conditions = ConditionsOf(replaces) };
            try
            {
                await store.BeginOffThreadAsync(() => store.Blob(name).CommitBlockListAsync(ids, options, cancellation), cancellation);
                return true;
            }
            catch (RequestFailedException failure) when (!replaces && IsTaken(failure))
            {
                return false;
            }
        }

        public Task DiscardAsync(CancellationToken cancellation) => Task.CompletedTask;
    }
}
