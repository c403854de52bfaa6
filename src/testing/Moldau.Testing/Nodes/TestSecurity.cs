using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Security;
using Moldau.Hosting;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Testing.Nodes;

/// <summary>
/// Adds a listener with TLS or SASL for the code under test. The nodes, their services and the test's own client stay on the plaintext
/// listener, as a super user.
/// </summary>
internal sealed class TestSecurity
{
    private const string Listener = "SECURED";

    private static readonly string[] Scrams = [SaslMechanisms.ScramSha256, SaslMechanisms.ScramSha512];

    private readonly IReadOnlyDictionary<string, string> users;
    private readonly string? certificate,
        key;

    /// <exception cref="KafkaServerException">A user has no name or no password.</exception>
    public TestSecurity(bool usesTls, IReadOnlyDictionary<string, string> users)
    {
        this.users = users;
        foreach ((string name, string password) in users)
        {
            if (string.IsNullOrEmpty(name) || string.IsNullOrEmpty(password))
                throw new KafkaServerException($"Users: '{name}' needs a name and a password");
        }

        if (usesTls)
            (certificate, key) = NewCertificate();
    }

    /// <summary>Gets whether there is such a listener.</summary>
    public bool IsOn => certificate is not null || users.Count > 0;

    /// <summary>Gets the properties with which a client connects as the first user, by librdkafka's names.</summary>
    public Dictionary<string, string> ClientProperties
    {
        get
        {
            Dictionary<string, string> properties = new(StringComparer.Ordinal) { ["security.protocol"] = Protocol };
            if (certificate is not null)
                properties["ssl.ca.pem"] = certificate;
            if (users.Count > 0)
            {
                properties["sasl.mechanism"] = SaslMechanisms.Plain;
                (properties["sasl.username"], properties["sasl.password"]) = users.First();
            }

            return properties;
        }
    }

    /// <summary>Gets the same as options.</summary>
    public ClientSecurity ClientSecurity => field ??= new KafkaProperties(ClientProperties).ToSecurity();

    private string Protocol =>
        (certificate is not null, users.Count > 0) switch
        {
            (true, true) => "SASL_SSL",
            (true, false) => "SSL",
            (false, true) => "SASL_PLAINTEXT",
            _ => "PLAINTEXT",
        };

    /// <summary>Returns the keys of a node.</summary>
    /// <param name="listeners">Its other listeners.</param>
    /// <param name="address">The address of the new one.</param>
    public IEnumerable<KeyValuePair<string, string>> SettingsOf(string listeners, string address)
    {
        yield return new("listeners", $"{listeners},{Listener}://{address}");
        yield return new("listener.security.protocol.map", $"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,{Listener}:{Protocol}");
        yield return new("super.users", "User:ANONYMOUS");
        if (certificate is not null)
        {
            yield return new("ssl.keystore.type", "PEM");
            yield return new("ssl.keystore.certificate.chain", certificate);
            yield return new("ssl.keystore.key", key!);
        }

        if (users.Count == 0)
            yield break;
        var plain = new JaasEntry(
            "org.apache.kafka.common.security.plain.PlainLoginModule",
            users.ToDictionary(static user => $"user_{user.Key}", static user => user.Value)
        );
        yield return new("sasl.enabled.mechanisms", string.Join(',', [SaslMechanisms.Plain, .. Scrams]));
        yield return new("listener.name.secured.plain.sasl.jaas.config", JaasText.Write(plain));
        foreach (string scram in Scrams)
            yield return new(
                $"listener.name.secured.{scram.ToLowerInvariant()}.sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required;"
            );
    }

    /// <summary>Stores the SCRAM credentials of the users, and waits until each node has them.</summary>
    /// <exception cref="TimeoutException">A node does not have them in time.</exception>
    public async Task AddUsersAsync(KafkaClient client, TimeSpan timeout, Poll poll)
    {
        if (users.Count == 0)
            return;
        foreach ((string name, string password) in users)
        {
            foreach (string scram in Scrams)
                await client.Admin.ScramUsers.SetAsync(name, password, scram);
        }

        foreach (BrokerEndpoint broker in (await client.Admin.Cluster.DescribeAsync()).Brokers)
        {
            if (!await poll.UntilAsync(async () => await HasLastUserAsync(await client.Cluster.BrokerAsync(broker.Id, default)), timeout))
                throw new TimeoutException($"node {broker.Id} does not know the users after {timeout.TotalSeconds:0.#} s");
        }
    }

    // Self-signed, and valid for as far as a test moves its clock.
    private static (string Certificate, string Key) NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=TestKafka", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        DateTimeOffset now = TestClock.Real.GetUtcNow();
        using X509Certificate2 issued = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(20));
        return (issued.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    private async Task<bool> HasLastUserAsync(KafkaConnection node) =>
        (await node.SendAsync(new DescribeUserScramCredentialsRequest { Users = null })).Results.Any(user =>
            user.User == users.Keys.Last() && user.CredentialInfos.Count == Scrams.Length
        );
}
