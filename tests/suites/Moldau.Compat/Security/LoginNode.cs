using Moldau.Fixtures.Certificates;
using Moldau.Processes;

namespace Moldau.Compat.Security;

/// <summary>A node with two listeners for SASL, one of them encrypted. Its users of PLAIN are admin and alice.</summary>
public sealed class LoginNode : TemporaryNode, IAsyncLifetime
{
    private const string Login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=\"admin-secret\" user_alice=\"alice-secret\";";

    private const string UnsecuredTokens =
        "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";

    private readonly int _port = FreePorts.NextPair();
    private readonly int _plainPort = FreePorts.NextPair();

    public MoldauProgram Program { get; } = new(MoldauProgram.BuiltExecutable());

    /// <summary>Gets the address of the listener without a login.</summary>
    public string PlainBootstrap => $"127.0.0.1:{_plainPort}";

    /// <summary>Gets the address of the listener that requires a login.</summary>
    public string Bootstrap => $"127.0.0.1:{_port}";

    /// <summary>Gets the address of the listener that is encrypted, too.</summary>
    public string EncryptedBootstrap => $"localhost:{_port + 1}";

    /// <summary>Gets what the node has logged.</summary>
    public string Log => Node.Log;

    protected override bool StopsGracefully => true;

    public async ValueTask InitializeAsync()
    {
        string listeners = $"PLAINTEXT://{PlainBootstrap},SASL_PLAINTEXT://{Bootstrap},SASL_SSL://{EncryptedBootstrap}",
            keystore = PathOf("node.pem");
        var authority = new TestAuthority();
        await File.WriteAllTextAsync(keystore, TestAuthority.KeyStorePem(authority.Issue("CN=node", ["localhost"])));
        await File.WriteAllTextAsync(Authority, authority.Pem);
        var setup = new NodeSetup(NodeFolder, _plainPort)
        {
            ByPropertiesFile = true,
            Settings = new Dictionary<string, string>
            {
                ["listeners"] = $"{listeners},CONTROLLER://127.0.0.1:{_plainPort + 1}",
                ["advertised.listeners"] = listeners,
                ["listener.security.protocol.map"] =
                    "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
                ["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
                ["listener.name.sasl_plaintext.plain.sasl.jaas.config"] = Login,
                ["listener.name.sasl_ssl.plain.sasl.jaas.config"] = Login,
                ["listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class"] = UnsecuredTokens,
                ["listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class"] = UnsecuredTokens,
                ["ssl.keystore.type"] = "PEM",
                ["ssl.keystore.location"] = keystore,
                ["connections.max.reauth.ms"] = "10000",
                ["delegation.token.secret.key"] = "token-key",
            },
        };
        await LaunchAsync(setup, Program);
    }

    private string Authority => PathOf("ca.crt");

    /// <summary>Writes a client's properties file and returns its path.</summary>
    public string Client(string mechanism, string user, string password, string more = "", bool isEncrypted = false)
    {
        string module = mechanism switch
            {
                "PLAIN" => "plain.PlainLoginModule",
                "OAUTHBEARER" => "oauthbearer.OAuthBearerLoginModule",
                _ => "scram.ScramLoginModule",
            },
            path = PathOf($"{Guid.NewGuid():N}.properties");
        File.WriteAllText(
            path,
            $"""
            security.protocol={(isEncrypted ? "SASL_SSL" : "SASL_PLAINTEXT")}
            ssl.truststore.type=PEM
            ssl.truststore.location={Authority}
            sasl.mechanism={mechanism}
            sasl.jaas.config=org.apache.kafka.common.security.{module} required \
              username="{user}" \
              password="{password}" {more};
            """
        );
        return path;
    }
}
