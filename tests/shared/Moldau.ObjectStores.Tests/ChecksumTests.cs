namespace Moldau.ObjectStores.Tests;

/// <summary>Checks the checksums without which S3 refuses writes to a bucket with Object Lock. MinIO does not insist on them.</summary>
[Trait("category", "full")]
public sealed class ChecksumTests
{
    [Fact]
    public async Task Each_object_and_each_part_is_sent_with_its_MD5()
    {
        const int PartBytes = 5 << 20;
        await using var service = new FakeService(FakeService.Answer("200 OK", "<Result><UploadId>1</UploadId></Result>"));
        using IObjectStore store = OpenUrl(
            $"s3://bucket?region=auto&endpoint={service.Endpoint}",
            Pairs(
                "storage.aws.access.key.id=id",
                "storage.aws.secret.access.key=secret",
                $"storage.s3.multipart.upload.part.size={PartBytes}"
            )
        );
        await store.PutAsync("small", new byte[1], Token);
        await using (IObjectUpload upload = store.BeginUpload("large"))
        {
            await upload.WriteAsync(new byte[PartBytes + 1], Token);
            await upload.CompleteAsync(Token);
        }

        // Of one zero, and of 5 MiB of them.
        const string One = "Content-MD5: k7iFrf4NoInN9jSQT9WfcQ==",
            Part = "Content-MD5: XzY+DlipXwbL6bvGYsXftg==";
        Assert.Equal(
            [One, Part, One],
            from head in service.Requests
            where head.StartsWith("PUT ", StringComparison.Ordinal)
            select head.Split('\n').SingleOrDefault(static line => line.StartsWith("Content-MD5", StringComparison.Ordinal))
        );
    }
}
