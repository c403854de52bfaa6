using System.Text.RegularExpressions;
using Moldau.Compat.Security;
using Moldau.Fixtures.Certificates;
using Moldau.Processes;

namespace Moldau.Compat.Logins;

/// <summary>
/// Two nodes of Moldau and one of Apache Kafka, with one configuration. Everything is encrypted, and the nodes log in to each other. Only
/// alice may use the topics and groups that begin with her name; bob can log in and has no permissions.
/// </summary>
internal sealed partial class MixedCluster : IAsyncDisposable
{
    /// <summary>The id of the node that runs Apache Kafka. Node 1 runs Moldau.</summary>
    public const int KafkaNode = 3;

    private const string Clients = "CLIENTS",
        Certificates = "CERTIFICATES",
        Internal = "INTERNAL",
        Modules = "org.apache.kafka.common.security.";

    // The node that is to lead the quorum stands for election long before the others.
    private const string LateElection = "300000";

    // Three nodes start at once.
    private static readonly TimeSpan StartTime = 2 * Limits.NodeStart;

    private readonly AccessTokens _issuer = new();
    private readonly string _mechanism;
    private readonly KerberosRealm? _realm;
    private readonly int[] _otherPorts = [.. Enumerable.Range(0, 3).Select(static _ => FreePorts.NextPair())];
    private readonly IReadOnlyList<NodeSetup> _setups;
    private readonly List<NodeProcess> _nodes = [];

    private MixedCluster(string mechanism, KerberosRealm? realm)
    {
        (_mechanism, _realm) = (mechanism, realm);
        _setups = NodeSetup.OfCluster(Folder.Path, 3);
        var authority = new TestAuthority();
        File.WriteAllText(Authority, authority.Pem);
        File.WriteAllText(
            Folder.File("node.pem"),
            TestAuthority.KeyStorePem(authority.Issue("CN=node,O=Example", ["localhost", "127.0.0.1"]))
        );
        File.WriteAllText(Folder.File("alice.pem"), TestAuthority.KeyStorePem(authority.Issue("CN=alice,O=Example")));
        File.WriteAllText(
            Folder.File("stranger.pem"),
            TestAuthority.KeyStorePem(new TestAuthority("CN=Other CA").Issue("CN=alice,O=Example"))
        );
        File.WriteAllText(Folder.File("keys.json"), _issuer.KeySet());
        File.WriteAllText(Folder.File("alice.jwt"), _issuer.Issue("alice"));
        using var other = new AccessTokens();
        File.WriteAllText(Folder.File("stranger.jwt"), other.Issue("alice"));
    }

    public TemporaryFolder Folder { get; } = new();

    public KafkaPeer Peer { get; } = Client.RequirePeer();

    public MoldauProgram Moldau { get; } = new(MoldauProgram.BuiltExecutable());

    /// <summary>Gets the options of the JVM that let Java read the issuer's key and the access token from files.</summary>
    public string JavaOptions =>
        "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="
        + string.Join(',', ((string[])["keys.json", "alice.jwt", "stranger.jwt"]).Select(name => $"file://{Folder.File(name)}"));

    private string Authority => Folder.File("ca.crt");

    /// <summary>Starts a cluster.</summary>
    /// <param name="mechanism">The SASL mechanism with which nodes log in to each other.</param>
    /// <param name="controller">The node that becomes the active controller.</param>
    /// <param name="token">Ends the start.</param>
    /// <param name="realm">The realm of nodes and clients; null for a cluster without Kerberos.</param>
    public static async Task<MixedCluster> StartAsync(
        string mechanism,
        int controller,
        CancellationToken token,
        KerberosRealm? realm = null
    )
    {
        var cluster = new MixedCluster(mechanism, realm);
        try
        {
            await cluster.StartAsync(controller, token);
            return cluster;
        }
        catch (Exception e)
        {
            string logs = string.Join('\n', cluster._nodes.Select(static node => $"{node.Program.Name}:\n{node.Log}"));
            await cluster.DisposeAsync();
            throw new ProgramFailedException($"the cluster did not start: {e.Message}\n{logs}");
        }
    }

    /// <summary>Returns a login of alice.</summary>
    /// <param name="mechanism">The SASL mechanism, or <c>certificate</c>.</param>
    public Login Alice(string mechanism) =>
        mechanism switch
        {
            "certificate" => new Login(Certificates, Authority) { Certificate = Folder.File("alice.pem") },
            "OAUTHBEARER" => new Login(Clients, Authority) { Mechanism = mechanism, TokenFile = Folder.File("alice.jwt") },
            "GSSAPI" => Ticket("alice"),
            _ => Account(mechanism, "alice", "alice-secret"),
        };

    /// <summary>Returns a login that must be refused.</summary>
    public Login Refused(string reason) =>
        reason switch
        {
            "wrong password" => Account("PLAIN", "alice", "guess"),
            "wrong SCRAM password" => Account("SCRAM-SHA-256", "alice", "guess"),
            "unknown user" => Account("SCRAM-SHA-512", "mallory", "guess"),
            "mechanism not enabled" => Account(_mechanism == "PLAIN" ? "SCRAM-SHA-512" : "PLAIN", "alice", "alice-secret") with
            {
                Listener = Internal,
            },
            "unknown token" => Alice("OAUTHBEARER") with { TokenFile = Folder.File("stranger.jwt") },
            "unknown certificate" => Alice("certificate") with { Certificate = Folder.File("stranger.pem") },
            "no permission" => Account("PLAIN", "bob", "bob-secret"),
            "ticket without permission" => Ticket("bob"),
            _ => throw new ArgumentException($"no login for '{reason}'", nameof(reason)),
        };

    /// <summary>Returns the address at which a node expects a login.</summary>
    public string Bootstrap(Login login, int node = 1) => $"localhost:{PortOf(login.Listener, node)}";

    /// <summary>Runs our command line as an administrator.</summary>
    public Task<Finished> AdministerAsync(params string[] arguments) =>
        RunMoldauAsync(Account("PLAIN", "admin", "admin-secret"), 1, null, arguments);

    /// <summary>Runs our command line.</summary>
    public Task<Finished> RunMoldauAsync(Login login, int node, string? input, params string[] arguments) =>
        ChildProcess.RunAsync(
            Moldau.Executable,
            [.. arguments, "--bootstrap", Bootstrap(login, node), "--command-config", login.WriteTo(Folder)],
            input,
            token: TestContext.Current.CancellationToken
        );

    /// <summary>Runs one of Apache Kafka's tools.</summary>
    public Task<Finished> RunToolAsync(Login login, int node, string? input, string tool, params string[] arguments) =>
        Peer.RunToolAsync(
            [tool, "--bootstrap-server", Bootstrap(login, node), "--command-config", login.WriteTo(Folder), .. arguments],
            input,
            options: JavaOptions,
            token: TestContext.Current.CancellationToken
        );

    /// <summary>Runs kcat. Skips the test if it is missing.</summary>
    public Task<Finished> RunKcatAsync(Login login, int node, string? input, params string[] arguments) =>
        ChildProcess.RunAsync(
            Client.Require(ForeignProgramFinder.Kcat),
            [
                "-b",
                Bootstrap(login, node),
                .. login.ForLibrdkafka().SelectMany(static pair => (string[])["-X", $"{pair.Key}={pair.Value}"]),
                .. arguments,
            ],
            input,
            token: TestContext.Current.CancellationToken
        );

    /// <summary>Creates a topic of alice with three partitions. Each node leads one and follows in the others.</summary>
    public async Task<string> CreateTopicAsync(string name)
    {
        string topic = NodeFixture.Name($"alice-{name}");
        // Succeeds when all three nodes are registered.
        (
            await Client.EventuallyAsync(
                () => AdministerAsync("topic", "create", topic, "--assignment", "1:2:3,2:3:1,3:1:2"),
                static created => created.ExitCode == 0,
                TestContext.Current.CancellationToken,
                StartTime
            )
        ).Succeeded();
        return topic;
    }

    /// <summary>Asserts that a refused client gets the same error from Moldau and from Apache Kafka.</summary>
    /// <param name="reason">Selects the login, as for <see cref="Refused"/>.</param>
    /// <param name="error">A part of the error.</param>
    /// <param name="tryAsync">Connects with the login to a node, and returns the error without addresses and times.</param>
    public async Task AssertRefusedAlikeAsync(string reason, string error, Func<Login, int, Task<string>> tryAsync)
    {
        Login login = Refused(reason);
        string[] errors = await Task.WhenAll(tryAsync(login, 1), tryAsync(login, KafkaNode));
        // Moldau also tells what is wrong with an access token.
        errors[0] = TokenProblem().Replace(errors[0], "");
        Assert.All(errors, text => Assert.Contains(error, text));
        // The text of a TLS alert is that of the client's library, and Moldau does not encrypt its alert as TLS 1.3 demands.
        if (reason != "unknown certificate")
            Assert.Equal(errors[1], errors[0]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess node in _nodes)
            await node.DisposeAsync();
        _issuer.Dispose();
        Folder.Dispose();
    }

    private Login Account(string mechanism, string user, string password) =>
        new(Clients, Authority)
        {
            Mechanism = mechanism,
            User = user,
            Password = password,
        };

    private Login Ticket(string user) =>
        new(Clients, Authority)
        {
            Mechanism = "GSSAPI",
            User = user,
            Keytab = _realm!.KeytabOf(user),
        };

    private int PortOf(string listener, int node) =>
        listener switch
        {
            Clients => _setups[node - 1].Port,
            Certificates => _otherPorts[node - 1],
            _ => _otherPorts[node - 1] + 1,
        };

    private async Task StartAsync(int controller, CancellationToken token)
    {
        KafkaPeer kafka = Peer.WithServer("-Xmx256m", JavaOptions);
        foreach (NodeSetup setup in _setups)
        {
            int id = setup.Seat!.Node;
            Dictionary<string, string> settings = SettingsOf(id);
            if (id != controller)
                settings["controller.quorum.election.timeout.ms"] = LateElection;
            var node = new NodeProcess(
                id == KafkaNode ? kafka : Moldau,
                setup with
                {
                    ByPropertiesFile = true,
                    Settings = settings,
                    ScramUsers =
                    [
                        "SCRAM-SHA-512=[name=node,password=node-secret]",
                        "SCRAM-SHA-512=[name=alice,password=alice-secret]",
                        "SCRAM-SHA-256=[name=alice,password=alice-secret]",
                    ],
                }
            );
            _nodes.Add(node);
            await node.Program.PrepareAsync(node.Setup, token);
        }

        foreach (NodeProcess node in _nodes)
            node.Start();
        await CreateTopicAsync("first");
        (await AdministerAsync("acl", "add", "alice", "read,write,create", "topic:alice-*")).Succeeded();
        (await AdministerAsync("acl", "add", "alice", "read", "group:alice-*")).Succeeded();
    }

    private Dictionary<string, string> SettingsOf(int node)
    {
        string At(string listener) => $"{listener}://localhost:{PortOf(listener, node)}";
        string plain =
            $"{Modules}plain.PlainLoginModule required username=\"node\" password=\"node-secret\" user_node=\"node-secret\" user_admin=\"admin-secret\" user_alice=\"alice-secret\" user_bob=\"bob-secret\";";
        string scram = $"{Modules}scram.ScramLoginModule required username=\"node\" password=\"node-secret\";";
        string own = _mechanism switch
        {
            "PLAIN" => plain,
            "GSSAPI" => _realm!.LoginModuleOfService,
            _ => scram,
        };
        string listeners = $"{At(Clients)},{At(Certificates)},{At(Internal)}";
        var settings = new Dictionary<string, string>
        {
            ["listeners"] = $"{listeners},CONTROLLER://127.0.0.1:{_setups[node - 1].Port + 1}",
            ["advertised.listeners"] = listeners,
            ["listener.security.protocol.map"] = $"{Clients}:SASL_SSL,{Certificates}:SSL,{Internal}:SASL_SSL,CONTROLLER:SASL_SSL",
            ["inter.broker.listener.name"] = Internal,
            ["ssl.keystore.type"] = "PEM",
            ["ssl.keystore.location"] = Folder.File("node.pem"),
            ["ssl.truststore.type"] = "PEM",
            ["ssl.truststore.location"] = Authority,
            ["listener.name.certificates.ssl.client.auth"] = "required",
            ["listener.name.certificates.ssl.principal.mapping.rules"] = "RULE:^CN=(.*?),.*$/$1/,DEFAULT",
            ["sasl.mechanism.inter.broker.protocol"] = _mechanism,
            ["sasl.mechanism.controller.protocol"] = _mechanism,
            ["sasl.enabled.mechanisms"] = _mechanism,
            ["listener.name.clients.sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
            ["listener.name.clients.plain.sasl.jaas.config"] = plain,
            ["listener.name.clients.scram-sha-256.sasl.jaas.config"] = scram,
            ["listener.name.clients.scram-sha-512.sasl.jaas.config"] = scram,
            ["listener.name.clients.oauthbearer.sasl.jaas.config"] = $"{Modules}oauthbearer.OAuthBearerLoginModule required;",
            ["listener.name.clients.oauthbearer.sasl.server.callback.handler.class"] =
                $"{Modules}oauthbearer.OAuthBearerValidatorCallbackHandler",
            [$"listener.name.internal.{_mechanism.ToLowerInvariant()}.sasl.jaas.config"] = own,
            [$"listener.name.controller.{_mechanism.ToLowerInvariant()}.sasl.jaas.config"] = own,
            ["sasl.oauthbearer.jwks.endpoint.url"] = $"file://{Folder.File("keys.json")}",
            ["sasl.oauthbearer.expected.issuer"] = AccessTokens.Issuer,
            ["sasl.oauthbearer.expected.audience"] = AccessTokens.Audience,
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:node;User:admin",
            ["delegation.token.secret.key"] = "token-key",
            ["controller.quorum.fetch.timeout.ms"] = "20000",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["offsets.topic.num.partitions"] = "3",
            ["log.cleaner.dedupe.buffer.size"] = "16777216",
        };
        if (_realm is not null)
        {
            settings["listener.name.clients.sasl.enabled.mechanisms"] += ",GSSAPI";
            settings["listener.name.clients.gssapi.sasl.jaas.config"] = _realm.LoginModuleOfService;
            settings["sasl.kerberos.service.name"] = KerberosRealm.Service;
            // The nodes are kafka/localhost.
            settings["sasl.kerberos.principal.to.local.rules"] = "RULE:[2:$1](kafka)s/.*/node/,DEFAULT";
        }

        return settings;
    }

    [GeneratedRegex(@"(?<=""status"":""invalid_token""),""error_description"":""(\\.|[^""\\])*""")]
    private static partial Regex TokenProblem();
}
