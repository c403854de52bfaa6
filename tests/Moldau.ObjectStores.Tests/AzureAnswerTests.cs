namespace Moldau.ObjectStores.Tests;

/// <summary>Checks the store for Azure Blob Storage without Azurite, which only the long tests start.</summary>
public sealed class AzureAnswerTests
{
    [Fact]
    public async Task A_request_is_signed_with_the_account_key_and_a_refusal_is_denied()
    {
        await using var service = new FakeService(FakeService.Answer("403 Forbidden", "<Error><Code>AuthenticationFailed</Code></Error>"));
        using IObjectStore store = OpenUrl(
            $"azure://box/prod?account=me&endpoint={service.Endpoint}/me",
            Pairs("storage.azure.account.key=c2VjcmV0")
        );
        await FailsAsync(ObjectStoreFailure.Denied, () => store.GetAsync("a", 1, Token));
        string request = Assert.Single(service.Requests);
        Assert.StartsWith("GET /me/box/prod/a ", request, StringComparison.Ordinal);
        Assert.Contains("Authorization: SharedKey me:", request, StringComparison.Ordinal);
    }
}
