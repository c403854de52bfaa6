namespace Moldau.ObjectStores.Tests;

/// <summary>Checks the store for Azure Blob Storage without Azurite, which only the long tests start.</summary>
public sealed class AzureAnswerTests
{
    [Fact]
    public async Task A_request_is_signed_with_the_account_key_and_a_refusal_is_denied()
    {
        await using var service = new FakeService(FakeService.Answer("403 Forbidden", "<Error><Code>AuthenticationFailed</Code></Error>"));
        using IObjectStore store = Open(service);
        await FailsAsync(ObjectStoreFailure.Denied, () => store.GetAsync("a", 1, Token));
        string request = Assert.Single(service.Requests);
        Assert.StartsWith("GET /me/box/prod/a ", request, StringComparison.Ordinal);
        Assert.Contains("Authorization: SharedKey me:", request, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_blob_in_the_archive_tier_is_listed_and_refused_as_archived()
    {
        static string Blob(string tier) =>
            $"<Blob><Name>prod/{tier}</Name><Properties><Last-Modified>Sat, 31 Jan 2026 09:55:00 GMT</Last-Modified><Etag>1</Etag>"
            + $"<Content-Length>1</Content-Length><AccessTier>{tier}</AccessTier></Properties></Blob>";
        string blobs =
            $"<EnumerationResults ServiceEndpoint='a' ContainerName='box'><Blobs>{Blob("Cold")}{Blob("Archive")}</Blobs></EnumerationResults>";
        await using FakeService listing = new(FakeService.Answer("200 OK", blobs)),
            reading = new(FakeService.Answer("409 Conflict", "<Error><Code>BlobArchived</Code></Error>"));
        using IObjectStore listed = Open(listing),
            read = Open(reading);
        Assert.Equal([false, true], await listed.ListAsync("", Token).Select(static each => each.IsArchived).ToListAsync(Token));
        await FailsAsync(ObjectStoreFailure.Archived, () => read.GetAsync("a", 1, Token));
    }

    private static IObjectStore Open(FakeService service) =>
        OpenUrl($"azure://box/prod?account=me&endpoint={service.Endpoint}/me", Pairs("storage.azure.account.key=c2VjcmV0"));
}
