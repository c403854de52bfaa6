using System.Text.Json;
using Moldau.Compat.Security;

namespace Moldau.Compat.Logins;

/// <summary>Represents how a client connects to a <see cref="MixedCluster"/>: the listener, and what proves its identity there.</summary>
/// <param name="Listener">The name of the listener.</param>
/// <param name="Authority">The file of the authority that the client trusts.</param>
internal sealed record Login(string Listener, string Authority)
{
    /// <summary>Gets the SASL mechanism; null if the client has a certificate instead.</summary>
    public string? Mechanism { get; init; }

    public string? User { get; init; }

    public string? Password { get; init; }

    /// <summary>Gets whether the user is the id of a delegation token.</summary>
    public bool IsToken { get; init; }

    /// <summary>Gets the file of the access token.</summary>
    public string? TokenFile { get; init; }

    /// <summary>Gets the file with the Kerberos keys of the user.</summary>
    public string? Keytab { get; init; }

    /// <summary>Gets the file with the client's certificate and private key.</summary>
    public string? Certificate { get; init; }

    public string? Token => TokenFile is null ? null : File.ReadAllText(TokenFile);

    /// <summary>Writes the properties file of Java clients and our command line.</summary>
    public string WriteTo(TemporaryFolder folder)
    {
        const string Modules = "org.apache.kafka.common.security.";
        string path = folder.File($"{Guid.NewGuid():N}.properties");
        string account = $"required username=\"{User}\" password=\"{Password}\"{(IsToken ? " tokenauth=\"true\"" : "")};";
        string[] identity = Mechanism switch
        {
            null => ["security.protocol=SSL", "ssl.keystore.type=PEM", $"ssl.keystore.location={Certificate}"],
            "OAUTHBEARER" =>
            [
                $"sasl.jaas.config={Modules}oauthbearer.OAuthBearerLoginModule required;",
                $"sasl.login.callback.handler.class={Modules}oauthbearer.OAuthBearerLoginCallbackHandler",
                $"sasl.oauthbearer.token.endpoint.url=file://{TokenFile}",
            ],
            "GSSAPI" =>
            [
                $"sasl.jaas.config={KerberosRealm.LoginModule(User!, Keytab!)}",
                $"sasl.kerberos.service.name={KerberosRealm.Service}",
            ],
            "PLAIN" => [$"sasl.jaas.config={Modules}plain.PlainLoginModule {account}"],
            _ => [$"sasl.jaas.config={Modules}scram.ScramLoginModule {account}"],
        };
        string[] sasl = Mechanism is null ? [] : ["security.protocol=SASL_SSL", $"sasl.mechanism={Mechanism}"];
        File.WriteAllLines(path, ["ssl.truststore.type=PEM", $"ssl.truststore.location={Authority}", .. sasl, .. identity]);
        return path;
    }

    /// <summary>Returns the configuration of librdkafka, except for access tokens, which the program sets.</summary>
    public Dictionary<string, string> ForLibrdkafka()
    {
        Dictionary<string, string> identity = Mechanism switch
        {
            null => new() { ["ssl.certificate.location"] = Certificate!, ["ssl.key.location"] = Certificate! },
            "OAUTHBEARER" => [],
            "GSSAPI" => new()
            {
                ["sasl.kerberos.service.name"] = KerberosRealm.Service,
                ["sasl.kerberos.keytab"] = Keytab!,
                ["sasl.kerberos.principal"] = User!,
            },
            _ => new() { ["sasl.username"] = User!, ["sasl.password"] = Password! },
        };
        if (Mechanism is not null)
            identity["sasl.mechanism"] = Mechanism;
        return new(identity) { ["security.protocol"] = Mechanism is null ? "ssl" : "sasl_ssl", ["ssl.ca.location"] = Authority };
    }

    /// <summary>Returns the environment of the scripts in the clients folder.</summary>
    public Dictionary<string, string> ForScript() =>
        new()
        {
            ["KAFKAJS_NO_PARTITIONER_WARNING"] = "1",
            ["CLIENT_LOGIN"] = JsonSerializer.Serialize(
                new
                {
                    ca = Authority,
                    certificate = Certificate,
                    mechanism = Mechanism,
                    user = User,
                    password = Password,
                    token = Token,
                }
            ),
        };
}
