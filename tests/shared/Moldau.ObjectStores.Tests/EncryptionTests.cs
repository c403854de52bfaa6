using Moldau.Broker;
using Moldau.Configuration;

namespace Moldau.ObjectStores.Tests;

/// <summary>Checks that server-side encryption is refused where it cannot take effect.</summary>
public sealed class EncryptionTests
{
    private const string SseS3 = "storage.s3.server.side.encryption=AES256",
        Scope = "storage.azure.encryption.scope=backups",
        AzureKey = "storage.azure.account.key=c2VjcmV0";

    [Theory]
    [InlineData("would not be encrypted", "moldau.store=folder", $"rsm.config.{SseS3}")]
    [InlineData("would not be encrypted", "moldau.store=s3://bucket", $"rsm.config.{Scope}")]
    [InlineData("expected AES256", "moldau.store=s3://bucket", "rsm.config.storage.s3.server.side.encryption=true")]
    [InlineData("=aws:kms", "moldau.store=s3://bucket", $"rsm.config.{SseS3}", "rsm.config.storage.s3.sse.kms.key.id=key")]
    public void A_key_that_cannot_take_effect_is_an_error(string expected, params string[] sets) =>
        Assert.Contains(
            expected,
            Assert.Throws<ConfigException>(() => NodeConfiguration.Load(null, Pairs(sets))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [Trait("category", "full")]
    [InlineData("s3://bucket?region=auto", "", "200 OK", SseS3, "storage.aws.access.key.id=id", "storage.aws.secret.access.key=secret")]
    [InlineData("azure://box?account=me", "/me", "201 Created", Scope, AzureKey)]
    public async Task No_data_is_sent_to_a_service_that_ignores_encryption(string url, string path, string status, params string[] keys)
    {
        await using var service = new FakeService(FakeService.Answer(status));
        using IObjectStore store = OpenUrl($"{url}&endpoint={service.Endpoint}{path}", Pairs(keys));
        string message = await FailsAsync(ObjectStoreFailure.Invalid, () => store.PutAsync("data", Bytes(10), Token));
        Assert.Contains($"ignores {keys[0].Split('=')[0]}", message, StringComparison.Ordinal);
        Assert.All(service.Requests, static head => Assert.Contains("moldau-check/encryption", head, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("category", "full")]
    public async Task Blobs_are_written_in_their_encryption_scope()
    {
        await using var service = new FakeService(FakeService.Answer("201 Created\r\nx-ms-encryption-scope: backups"));
        using IObjectStore store = OpenUrl($"azure://box?account=me&endpoint={service.Endpoint}/me", Pairs(Scope, AzureKey));
        await store.PutAsync("data", Bytes(10), Token);
        Assert.Matches("(?s)^PUT /me/box/data .*x-ms-encryption-scope: backups", service.Requests.Last());
    }
}
