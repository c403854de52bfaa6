using System.Collections.Specialized;
using System.Net;
using Moldau.ObjectStores.S3;
using Moldau.Processes;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Tests the headers of uploads that MinIO ignores, with a service that takes uploads and denies all else.</summary>
[Trait("category", "full")]
public sealed class S3RequestTests
{
    [Fact]
    public async Task An_upload_has_the_canned_ACL()
    {
        string endpoint = $"http://127.0.0.1:{FreePorts.NextRange(1)}";
        using HttpListener service = new() { Prefixes = { endpoint + "/" } };
        service.Start();
        Task<NameValueCollection> upload = TakeUploadAsync(service);
        await using SinkTaskDriver sink = new(
            new ConnectPlugins().AddSinks(new S3StoreProvider()),
            Config(
                "connector.class=S3Sink",
                "s3.bucket.name=bucket",
                $"store.url={endpoint}",
                "aws.access.key.id=id",
                "aws.secret.access.key=secret",
                "format.class=JsonFormat",
                "flush.size=1",
                "s3.acl.canned=bucket-owner-full-control"
            )
        );
        await sink.StartAsync();

        await sink.PutAsync([OrderAt(0, 1, "tea")]);

        Assert.Equal("bucket-owner-full-control", (await upload)["x-amz-acl"]);
    }

    private static async Task<NameValueCollection> TakeUploadAsync(HttpListener service)
    {
        while (true)
        {
            HttpListenerContext call = await service.GetContextAsync();
            await call.Request.InputStream.CopyToAsync(Stream.Null);
            bool isUpload = call.Request.HttpMethod == "PUT";
            call.Response.StatusCode = isUpload ? 200 : 403;
            call.Response.Close();
            if (isUpload && call.Request.RawUrl!.EndsWith(".json", StringComparison.Ordinal))
                return call.Request.Headers;
        }
    }
}
