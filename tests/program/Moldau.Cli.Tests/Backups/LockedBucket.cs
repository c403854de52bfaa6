using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Backups;

/// <summary>Creates a bucket in which Object Lock keeps each version for a day.</summary>
internal static class LockedBucket
{
    private const string Name = "locked";

    /// <summary>Creates the bucket, and returns the URL of a store in it.</summary>
    public static async Task<string> CreateAsync(StoreServer minio, CancellationToken cancellation)
    {
        using AmazonS3Client s3 = Connect(minio);
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = Name, ObjectLockEnabledForBucket = true }, cancellation);
        var rule = new ObjectLockRule
        {
            DefaultRetention = new DefaultRetention { Mode = ObjectLockRetentionMode.Compliance, Days = 1 },
        };
        await s3.PutObjectLockConfigurationAsync(
            new PutObjectLockConfigurationRequest
            {
                BucketName = Name,
                ObjectLockConfiguration = new ObjectLockConfiguration { ObjectLockEnabled = ObjectLockEnabled.Enabled, Rule = rule },
            },
            cancellation
        );
        return minio.UrlOf("prod", Name);
    }

    /// <summary>Deletes all objects, which adds a delete marker to each.</summary>
    public static async Task DeleteAllAsync(StoreServer minio, CancellationToken cancellation)
    {
        using AmazonS3Client s3 = Connect(minio);
        foreach (S3Object each in (await s3.ListObjectsV2Async(new ListObjectsV2Request { BucketName = Name }, cancellation)).S3Objects)
            await s3.DeleteObjectAsync(Name, each.Key, cancellation);
    }

    /// <summary>Removes all delete markers, also those of the objects that the cluster itself has deleted.</summary>
    public static async Task RemoveDeleteMarkersAsync(StoreServer minio, CancellationToken cancellation)
    {
        using AmazonS3Client s3 = Connect(minio);
        foreach (
            S3ObjectVersion each in (await s3.ListVersionsAsync(Name, cancellation)).Versions.Where(static each =>
                each.IsDeleteMarker == true
            )
        )
            await s3.DeleteObjectAsync(Name, each.Key, each.VersionId, cancellation);
    }

    private static AmazonS3Client Connect(StoreServer minio) =>
        new(
            new BasicAWSCredentials(StoreServer.AccessKey, StoreServer.SecretKey),
            new AmazonS3Config
            {
                ServiceURL = minio.Endpoint,
                AuthenticationRegion = "us-east-1",
                ForcePathStyle = true,
            }
        );
}
