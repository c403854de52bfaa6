using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Moldau.Processes;

namespace Moldau.ObjectStores.Tests;

/// <summary>Tests Object Lock, versioning and server-side encryption against MinIO.</summary>
[Trait("category", "full")]
public sealed class BucketProtectionTests(MinioFixture fixture) : IClassFixture<MinioFixture>
{
    private StoreServer Server => fixture.Server;

    [Fact]
    public async Task Every_step_works_with_Object_Lock_and_deleted_objects_stay_as_versions()
    {
        using AmazonS3Client s3 = Connect();
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = "locked", ObjectLockEnabledForBucket = true }, Token);
        var retention = new DefaultRetention { Mode = ObjectLockRetentionMode.Compliance, Days = 1 };
        await s3.PutObjectLockConfigurationAsync(
            new PutObjectLockConfigurationRequest
            {
                BucketName = "locked",
                ObjectLockConfiguration = new ObjectLockConfiguration
                {
                    ObjectLockEnabled = ObjectLockEnabled.Enabled,
                    Rule = new ObjectLockRule { DefaultRetention = retention },
                },
            },
            Token
        );
        using IObjectStore store = OpenUrl(Server.UrlOf("prod", "locked"), Server.Keys);
        Assert.All(await StoreCheck.RunAsync(store, RealScheduler, Token).ToListAsync(Token), static step => Assert.Null(step.Failure));
        ListVersionsResponse kept = await s3.ListVersionsAsync("locked", Token);
        Assert.Equal(3, kept.Versions.Count(static version => version.IsDeleteMarker != true));
    }

    [Theory]
    [InlineData("AES256")]
    [InlineData("aws:kms", $"storage.s3.sse.kms.key.id={StoreServer.KmsKey}")]
    public async Task Objects_and_uploads_in_parts_are_encrypted(string method, params string[] keys)
    {
        string prefix = $"encrypted{keys.Length}";
        using IObjectStore store = OpenUrl(
            Server.UrlOf(prefix),
            new(Server.Keys.Concat(Pairs([$"storage.s3.server.side.encryption={method}", .. keys])))
        );
        await using (IObjectUpload upload = store.BeginUpload("large"))
        {
            await upload.WriteAsync(new byte[9 << 20], Token);
            await upload.CompleteAsync(Token);
        }

        await store.PutAsync("small", Bytes(10), Token);
        Assert.Equal(Bytes(10), await store.GetAsync("small", 10, Token));
        // A restore compares the sizes in a listing with those in the manifests.
        List<ObjectInfo> listed = await store.ListAsync("", Token).ToListAsync(Token);
        Assert.Equal([("large", 9L << 20), ("small", 10L)], listed.Select(static each => (each.Key, each.SizeBytes)));
        using AmazonS3Client s3 = Connect();
        foreach (ObjectInfo each in listed)
            Assert.Equal(
                method,
                (await s3.GetObjectMetadataAsync("moldau", $"{prefix}/{each.Key}", Token)).ServerSideEncryptionMethod.Value
            );
    }

    private AmazonS3Client Connect() =>
        new(
            new BasicAWSCredentials(StoreServer.AccessKey, StoreServer.SecretKey),
            new AmazonS3Config
            {
                ServiceURL = Server.Endpoint,
                AuthenticationRegion = "us-east-1",
                ForcePathStyle = true,
            }
        );
}
