using System.Text;
using Moldau.Broker.Tests.Node;
using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>A whole node with a listener for SASL, whose user alice has the password "secret", beside a plain one.</summary>
internal static class SaslWorld
{
    public const int Port = 9094;

    private const string Prefix = "listener.name.sasl_plaintext.";

    /// <summary>Runs a scenario against the node.</summary>
    public static void Run(Func<NodeWorld, Task> scenario, params (string Key, string Value)[] settings) =>
        NodeWorld.Run(
            scenario,
            [
                ("listeners", $"PLAINTEXT://node:9092,SASL_PLAINTEXT://node:{Port}"),
                ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256"),
                (
                    Prefix + "plain.sasl.jaas.config",
                    "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"secret\" user_bob=\"other\";"
                ),
                .. settings,
            ]
        );

    /// <summary>Selects a mechanism and sends the token of PLAIN.</summary>
    public static async Task<SaslAuthenticateResponse> LogInAsync(
        RawClient client,
        string user = "alice",
        string password = "secret",
        string mechanism = "PLAIN"
    )
    {
        Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(new SaslHandshakeRequest { Mechanism = mechanism }, 1)).ErrorCode);
        return await client.AskAsync(new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes($"\0{user}\0{password}") }, 2);
    }

    /// <summary>Returns options of a client that logs in.</summary>
    public static ClientOptions Options(
        string user = "alice",
        string password = "secret",
        string mechanism = "PLAIN",
        bool isToken = false,
        string host = "node",
        int port = Port
    ) =>
        ClientOptions.For($"{host}:{port}") with
        {
            Security = new ClientSecurity
            {
                Protocol = SecurityProtocol.SaslPlaintext,
                Sasl = new SaslOptions
                {
                    Mechanism = mechanism,
                    UserName = user,
                    Password = password,
                    IsToken = isToken,
                },
            },
        };

    /// <summary>Adds a user of SCRAM-SHA-256 through the controller.</summary>
    public static async Task AddScramUserAsync(NodeWorld world, string user, string password)
    {
        var request = new AlterUserScramCredentialsRequest
        {
            Upsertions =
            [
                new()
                {
                    Name = user,
                    Mechanism = 1,
                    Iterations = 4096,
                    Salt = "salt"u8.ToArray(),
                    SaltedPassword = ScramKeys.SaltPassword(ScramMechanism.Sha256, password, "salt"u8, 4096),
                },
            ],
        };
        AlterUserScramCredentialsResponse response = await (await world.ConnectAsync()).AskAsync(request, 0);
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Results[0].ErrorCode);
    }
}
