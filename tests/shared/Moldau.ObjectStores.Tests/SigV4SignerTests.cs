using Amazon.Runtime;
using Microsoft.Extensions.Time.Testing;
using Moldau.ObjectStores.S3;
using Moldau.Runtime;

namespace Moldau.ObjectStores.Tests;

/// <summary>Tests signatures for REST catalogs. No test lets the SDK search for credentials.</summary>
public sealed class SigV4SignerTests
{
    private static readonly SigningOptions Glue = new()
    {
        Region = "eu-west-1",
        Service = "glue",
        AccessKeyId = "id",
        SecretAccessKey = "secret",
        SessionToken = "session",
    };

    // The signature is that of botocore's SigV4Auth.
    [Fact]
    public async Task A_path_with_the_separator_of_namespaces_has_the_signature_that_botocore_computes()
    {
        var scheduler = new ThreadPoolScheduler(new FakeTimeProvider(DateTimeOffset.UnixEpoch), static (_, _) => { });
        Assert.EndsWith(
            "Signature=598980cd917539aa45f6e26d35ae412fd3e5d18dae297fbbda1f3c3d8463799f",
            await SignAsync(new S3StoreProvider().CreateSigner(Glue, scheduler)!),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Each_request_has_the_current_credentials_of_a_role_also_after_a_failure()
    {
        var role = new Role { KeyId = "first" };
        var signer = new SigV4Signer(Glue, RealScheduler, () => role);
        Assert.Contains("Credential=first/", await SignAsync(signer), StringComparison.Ordinal);
        role.KeyId = null;
        Assert.Contains(
            "the role is gone. Set",
            await FailsAsync(ObjectStoreFailure.Denied, () => SignAsync(signer)),
            StringComparison.Ordinal
        );
        role.KeyId = "second";
        Assert.Contains("Credential=second/", await SignAsync(signer), StringComparison.Ordinal);
    }

    private static async Task<string> SignAsync(IRequestSigner signer)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            "http://catalog.test:8181/v1/namespaces/a%1Fb/tables?warehouse=s3%3A%2F%2Flake"
        );
        await signer.SignAsync(request, "{}"u8.ToArray(), Token);
        return request.Headers.NonValidated["Authorization"].ToString();
    }

    private sealed class Role : AWSCredentials
    {
        public string? KeyId { get; set; }

        public override ImmutableCredentials GetCredentials() =>
            new(KeyId ?? throw new AmazonServiceException("the role is gone"), "secret", "session");
    }
}
