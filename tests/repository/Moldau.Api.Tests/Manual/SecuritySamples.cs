using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client;
using Moldau.Client.Hosting;
using Moldau.Client.Security;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/security.md.</summary>
internal static class SecuritySamples
{
    public static async Task UseTokensAsync(string servers, Func<CancellationToken, Task<OAuthToken>> GetTokenAsync)
    {
        var security = new ClientSecurity
        {
            Protocol = SecurityProtocol.SaslSsl,
            Sasl = new SaslOptions { Mechanism = "OAUTHBEARER", TokenProvider = GetTokenAsync },
        };
        await using KafkaClient client = KafkaClient.Create(ClientOptions.For(servers) with { Security = security });
    }

    public static void ConfigureClient(HostApplicationBuilder builder)
    {
        builder
            .AddKafka("kafka")
            .ConfigureClient(
                (services, options) =>
                    options with
                    {
                        Security = options.Security with
                        {
                            Tls = options.Security.Tls with { Certificate = services.GetRequiredService<Vault>().Certificate },
                        },
                    }
            );
    }

    internal sealed record Vault(X509Certificate2 Certificate);
}
