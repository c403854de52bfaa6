using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Moldau.Runtime;

namespace Moldau.ObjectStores.S3;

/// <summary>
/// Represents a store in a bucket. It uses only what S3's relatives have too: no chunked signatures, and no DeleteObjects.
/// </summary>
internal sealed class S3ObjectStore : BoundedObjectStore, ILabelingStore
{
    private const int PutAttempts = 4;
    private const string LabelName = "x-amz-meta-moldau-label";

    private readonly StoreSettings settings;
    private readonly S3Connection connection;
    private readonly Lazy<AmazonS3Client> client;
    private readonly string bucket;
    private readonly S3StorageClass? storageClass;
    private readonly S3CannedACL? acl;
    private readonly ServerSideEncryptionMethod? encryption;

    public S3ObjectStore(StoreSettings settings, IScheduler scheduler)
        : base($"s3://{settings.Text(StoreKeys.Bucket)}/{settings.Prefix}".TrimEnd('/'), settings.Prefix, CallTimeOf(settings), scheduler)
    {
        this.settings = settings;
        connection = new S3Connection(settings, scheduler.Time);
        // This mode does not keep an exception, so that the next call tries again.
        client = new Lazy<AmazonS3Client>(connection.Create, LazyThreadSafetyMode.PublicationOnly);
        bucket = settings.Text(StoreKeys.Bucket)!;
        storageClass = settings.Text(StoreKeys.StorageClass) is { } name ? S3StorageClass.FindValue(name) : null;
        acl = settings.Text(StoreKeys.CannedAcl) is { } canned ? S3CannedACL.FindValue(canned) : null;
        encryption = settings.Text(StoreKeys.Encryption) is { } method ? ServerSideEncryptionMethod.FindValue(method) : null;
    }

    protected override int PartBytes => settings.Number(StoreKeys.PartSize) ?? base.PartBytes;

    protected override int DeleteBatch => 16;

    public static TimeSpan CallTimeOf(StoreSettings settings) =>
        settings.Number(StoreKeys.CallTimeout) is { } ms ? TimeSpan.FromMilliseconds(ms) : DefaultCallTime;

    public IObjectUpload BeginUpload(string key, string label)
    {
        string name = NameOf(key);
        return BeginUpload(key, new Parts(this, name, label), (content, replaces, limit) =>
            WriteAsync(name, label, content, replaces, limit)
        );
    }

    public Task<string?> ReadLabelAsync(string key, CancellationToken cancellation) =>
        CallAsync(
            "read",
            key,
            async Task<string?> (limit) =>
                (await SendAsync(s3 => s3.GetObjectMetadataAsync(bucket, NameOf(key), limit), limit)).Metadata[LabelName],
            cancellation
        );

    protected override Task<bool> WriteAsync(string name, ReadOnlyMemory<byte> content, bool replaces, CancellationToken cancellation) =>
        WriteAsync(name, label: null, content, replaces, cancellation);

    protected override IUploadParts CreateParts(string name) => new Parts(this, name, label: null);

    protected override async Task<int> ReadRangeAsync(string name, long position, Memory<byte> target, CancellationToken cancellation)
    {
        var request = new GetObjectRequest
        {
            BucketName = bucket,
            Key = name,
            ByteRange = new ByteRange(position, position + target.Length - 1),
        };
        try
        {
            using GetObjectResponse response = await SendAsync(s3 => s3.GetObjectAsync(request, cancellation), cancellation);
            bool isRange = position == 0 || response.HttpStatusCode == HttpStatusCode.PartialContent || response.ContentLength == 0;
            return await HttpBodies.ReadRangeAsync(response.ResponseStream, isRange ? response.ContentLength : -1, target, cancellation);
        }
        catch (AmazonS3Exception failure) when (failure.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return 0;
        }
    }

    protected override async Task<byte[]> ReadWholeAsync(string name, int maxBytes, CancellationToken cancellation)
    {
        using GetObjectResponse response = await SendAsync(s3 => s3.GetObjectAsync(bucket, name, cancellation), cancellation);
        return await HttpBodies.ReadWholeAsync(response.ResponseStream, response.ContentLength, maxBytes, cancellation);
    }

    protected override ListPage ListNames(string start)
    {
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = start };
        bool hasMore = true;
        return async cancellation =>
        {
            if (!hasMore)
                return null;
            ListObjectsV2Response page = await SendAsync(s3 => s3.ListObjectsV2Async(request, cancellation), cancellation);
            (hasMore, request.ContinuationToken) = (page.IsTruncated == true, page.NextContinuationToken);
            if (hasMore && string.IsNullOrEmpty(page.NextContinuationToken))
                throw new StoreRefusal(ObjectStoreFailure.Invalid, $"{connection.Service} does not support ListObjectsV2");
            return
            [
                .. from found in page.S3Objects ?? []
                select new ObjectInfo(found.Key, found.Size ?? 0, (found.LastModified ?? DateTime.UnixEpoch).ToUniversalTime())
                {
                    IsArchived = found.StorageClass?.Value is "GLACIER" or "DEEP_ARCHIVE",
                },
            ];
        };
    }

    // DeleteObjects needs a checksum on which the services do not agree, and Google lacks it.
    protected override Task RemoveAsync(string[] names, CancellationToken cancellation) =>
        Task.WhenAll(names.Select(name => RemoveIfPresentAsync(s3 => s3.DeleteObjectAsync(bucket, name, cancellation), cancellation)));

    protected override async Task RemoveUploadsAsync(string name, CancellationToken cancellation)
    {
        // One page holds 1,000 uploads, and those of the name come before those of longer names.
        var request = new ListMultipartUploadsRequest { BucketName = bucket, Prefix = name };
        ListMultipartUploadsResponse page = await SendAsync(s3 => s3.ListMultipartUploadsAsync(request, cancellation), cancellation);
        foreach (MultipartUpload upload in (page.MultipartUploads ?? []).Where(upload => upload.Key == name))
            await AbortAsync(name, upload.UploadId, cancellation);
    }

    protected override StoreRefusal? Explain(Exception failure) =>
        failure switch
        {
            AmazonS3Exception { StatusCode: > 0 } answer => Explain(answer, $"{connection.Service} answers {Quote(answer)}"),
            // Also the service that gives out credentials: its outage is no wrong key.
            _ when failure is HttpRequestException or IOException || failure.GetBaseException() is SocketException or HttpIOException =>
                new(
                    ObjectStoreFailure.Unavailable,
                    $"{settings.Quote(failure.GetBaseException().Message)}. Check that {connection.Service} can be reached"
                ),
            AmazonUnmarshallingException => new(ObjectStoreFailure.Unavailable, $"the answer of {connection.Service} is not that of S3"),
            AmazonClientException when failure.Message.Contains("RegionEndpoint", StringComparison.Ordinal) => new(
                ObjectStoreFailure.Invalid,
                "no region is known. Add ?region=NAME to the URL, or set AWS_REGION"
            ),
            _ when CredentialService.FindOutage(failure) is { } outage => new(ObjectStoreFailure.Unavailable, outage),
            // The SDK's search for credentials throws these.
            AmazonClientException or AmazonServiceException or ProcessAWSCredentialException => connection.NoCredentials(failure),
            ArgumentException or InvalidOperationException or FormatException => new(
                ObjectStoreFailure.Invalid,
                $"the AWS SDK cannot use its settings or the answer of {connection.Service}: {settings.Quote(failure.Message)}"
            ),
            _ => null,
        };

    protected override void Close()
    {
        if (client.IsValueCreated)
            client.Value.Dispose();
    }

    // Object Lock needs a checksum with each object and part. Content-MD5 is the one that all services accept.
#pragma warning disable CA5351 // It detects damage in transit; the signature protects the content.
    private static string ChecksumOf(ReadOnlyMemory<byte> content) => Convert.ToBase64String(MD5.HashData(content.Span));
#pragma warning restore CA5351

    private Task CheckEncryptionAsync(CancellationToken cancellation) =>
        encryption is null
            ? Task.CompletedTask
            : RequireEncryptionAsync(
                StoreKeys.Encryption,
                async name =>
                    (await PutObjectAsync(name, label: null, Array.Empty<byte>(), replaces: true, cancellation))
                        .ServerSideEncryptionMethod
                        ?.Value == encryption.Value,
                cancellation
            );

    private async Task<bool> WriteAsync(
        string name,
        string? label,
        ReadOnlyMemory<byte> content,
        bool replaces,
        CancellationToken cancellation
    )
    {
        await CheckEncryptionAsync(cancellation);
        try
        {
            await PutObjectAsync(name, label, content, replaces, cancellation);
            return true;
        }
        catch (AmazonS3Exception failure) when (!replaces && failure.StatusCode == HttpStatusCode.PreconditionFailed)
        {
            return false;
        }
    }

    private async Task<PutObjectResponse> PutObjectAsync(
        string name,
        string? label,
        ReadOnlyMemory<byte> content,
        bool replaces,
        CancellationToken cancellation
    )
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await SendAsync(s3 => s3.PutObjectAsync(PutRequest(name, label, content, replaces), cancellation), cancellation);
            }
            catch (AmazonS3Exception failure) when (failure.ErrorCode == "AccessDenied" && attempt < PutAttempts)
            {
                // MinIO denies a write whose folder a concurrent deletion has just removed. Nothing was written, so it is safe to repeat.
            }
        }
    }

    private PutObjectRequest PutRequest(string name, string? label, ReadOnlyMemory<byte> content, bool replaces)
    {
        var request = new PutObjectRequest
        {
            BucketName = bucket,
            Key = name,
            InputStream = new ReadOnlyMemoryStream(content),
            MD5Digest = ChecksumOf(content),
            ContentType = "application/octet-stream",
            StorageClass = storageClass,
            CannedACL = acl,
            ServerSideEncryptionMethod = encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = settings.Text(StoreKeys.KmsKey),
            UseChunkEncoding = false,
            IfNoneMatch = replaces ? null : "*",
        };
        if (label is not null)
            request.Metadata[LabelName] = label;
        return request;
    }

    private StoreRefusal Explain(AmazonS3Exception answer, string said) =>
        (answer.ErrorCode, (int)answer.StatusCode) switch
        {
            ("NoSuchKey", _) => new(ObjectStoreFailure.NoSuchObject, "there is no such object"),
            ("InvalidObjectState", _) => new(
                ObjectStoreFailure.Archived,
                "it is in an archive storage class, such as Glacier. Restore it (RestoreObject), copy it to another class, and remove the "
                    + $"rule of the bucket {bucket} that archives objects"
            ),
            ("NoSuchUpload" or "RequestTimeout" or "IncompleteBody", _) or (_, 408 or 409) => new(ObjectStoreFailure.Unavailable, said),
            ("InvalidBucketName", _) or (_, 404) => new(
                ObjectStoreFailure.NoSuchStore,
                $"{said}. Correct the bucket {bucket}, or create it"
            ),
            ("AuthorizationHeaderMalformed", _) or (_, 301 or 307) => new(ObjectStoreFailure.NoSuchStore, $"{said}. Correct the region"),
            ("SlowDown", _) or (_, 429) => new(ObjectStoreFailure.Throttled, said),
            ("ExpiredToken" or "InvalidToken", _) or (_, 401 or 403) => new(
                ObjectStoreFailure.Denied,
                $"{said}. Check the access key, its secret and its permissions for the bucket {bucket}"
            ),
            (_, >= 500 and not 501) => new(ObjectStoreFailure.Unavailable, said),
            _ => new(ObjectStoreFailure.Invalid, said),
        };

    private string Quote(AmazonS3Exception answer) => settings.Quote($"{(int)answer.StatusCode} {answer.ErrorCode}: {answer.Message}");

    private Task<T> SendAsync<T>(Func<AmazonS3Client, Task<T>> request, CancellationToken cancellation) =>
        BeginOffThreadAsync(() => request(client.Value), cancellation);

    private Task AbortAsync(string name, string upload, CancellationToken cancellation) =>
        RemoveIfPresentAsync(s3 => s3.AbortMultipartUploadAsync(bucket, name, upload, cancellation), cancellation);

    private async Task RemoveIfPresentAsync<T>(Func<AmazonS3Client, Task<T>> request, CancellationToken cancellation)
    {
        try
        {
            await SendAsync(request, cancellation);
        }
        catch (AmazonS3Exception failure) when (failure.ErrorCode is "NoSuchKey" or "NoSuchUpload")
        {
            // It is gone already.
        }
    }

    private sealed class Parts(S3ObjectStore store, string name, string? label) : IUploadParts
    {
        private readonly List<PartETag> sent = [];
        private string? upload;

        public async Task AddAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation)
        {
            upload ??= await BeginAsync(cancellation);
            var request = new UploadPartRequest
            {
                BucketName = store.bucket,
                Key = name,
                UploadId = upload,
                PartNumber = sent.Count + 1,
                PartSize = part.Length,
                InputStream = new ReadOnlyMemoryStream(part),
                UseChunkEncoding = false,
            };
            UploadPartResponse response = await store.SendAsync(
                s3 =>
                {
                    request.MD5Digest = ChecksumOf(part);
                    return s3.UploadPartAsync(request, cancellation);
                },
                cancellation
            );
            sent.Add(new PartETag(sent.Count + 1, response.ETag));
        }

        public async Task<bool> CommitAsync(bool replaces, CancellationToken cancellation)
        {
            var request = new CompleteMultipartUploadRequest
            {
                BucketName = store.bucket,
                Key = name,
                UploadId = upload,
                PartETags = sent,
                IfNoneMatch = replaces ? null : "*",
            };
            try
            {
                await store.SendAsync(s3 => s3.CompleteMultipartUploadAsync(request, cancellation), cancellation);
                return true;
            }
            // This request can report its failure in the body of a 200, so the status does not tell.
            catch (AmazonS3Exception failure) when (!replaces && failure.ErrorCode == "PreconditionFailed")
            {
                return false;
            }
        }

        public Task DiscardAsync(CancellationToken cancellation) =>
            upload is null ? Task.CompletedTask : store.AbortAsync(name, upload, cancellation);

        private async Task<string> BeginAsync(CancellationToken cancellation)
        {
            await store.CheckEncryptionAsync(cancellation);
            var request = new InitiateMultipartUploadRequest
            {
                BucketName = store.bucket,
                Key = name,
                ContentType = "application/octet-stream",
                StorageClass = store.storageClass,
                CannedACL = store.acl,
                ServerSideEncryptionMethod = store.encryption,
                ServerSideEncryptionKeyManagementServiceKeyId = store.settings.Text(StoreKeys.KmsKey),
            };
            if (label is not null)
                request.Metadata[LabelName] = label;
            return (await store.SendAsync(s3 => s3.InitiateMultipartUploadAsync(request, cancellation), cancellation)).UploadId;
        }
    }
}
