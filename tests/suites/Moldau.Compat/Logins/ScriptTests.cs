using Moldau.Processes;

namespace Moldau.Compat.Logins;

/// <summary>kafkajs, @platformatic/kafka and kafka-python.</summary>
[Collection(nameof(SharedCluster))]
[Trait("category", "long")]
public sealed class ScriptTests(SharedCluster shared)
{
    public static MatrixTheoryData<string, string> Logins { get; } =
        new(["kafkajs.mjs", "platformatic.mjs", "kafka_python.py"], SharedCluster.Logins.Select(static login => login.Data));

    [Theory]
    [MemberData(nameof(Logins))]
    public async Task Records_pass_with_each_login(string script, string mechanism)
    {
        string topic = await shared.Nodes.CreateTopicAsync("script");

        Finished passed = await RunAsync(script, shared.Nodes.Alice(mechanism), 1, "pass", topic, "3", topic);

        Assert.Equal(["to-0", "to-1", "to-2"], Json.LastLine(passed).EnumerateArray().Select(static value => value.GetString()));
    }

    [Theory]
    [InlineData(
        "kafkajs.mjs",
        "wrong password",
        "KafkaJSSASLAuthenticationError  SASL PLAIN authentication failed: Authentication failed: Invalid username or password"
    )]
    [InlineData("kafkajs.mjs", "unknown user", "invalid credentials with SASL mechanism SCRAM-SHA-512")]
    [InlineData("kafkajs.mjs", "mechanism not enabled", "KafkaJSProtocolError UNSUPPORTED_SASL_MECHANISM")]
    [InlineData("kafkajs.mjs", "unknown token", "Request is not valid given the current SASL state")]
    [InlineData("kafkajs.mjs", "unknown certificate", "Connection error")]
    [InlineData("kafkajs.mjs", "no permission", "Not authorized to access topics: [Topic authorization failed]")]
    [InlineData("platformatic.mjs", "wrong password", "SASL_AUTHENTICATION_FAILED")]
    [InlineData("platformatic.mjs", "unknown user", "SASL_AUTHENTICATION_FAILED")]
    [InlineData("platformatic.mjs", "mechanism not enabled", "UNSUPPORTED_SASL_MECHANISM")]
    [InlineData("platformatic.mjs", "unknown token", "ILLEGAL_SASL_STATE")]
    [InlineData("platformatic.mjs", "unknown certificate", "PLT_KFK_NETWORK")]
    [InlineData("platformatic.mjs", "no permission", "TOPIC_AUTHORIZATION_FAILED")]
    [InlineData("kafka_python.py", "wrong password", "Connection reset during recv")]
    [InlineData("kafka_python.py", "unknown user", "Connection reset during recv")]
    [InlineData("kafka_python.py", "mechanism not enabled", "refused without a reason")]
    [InlineData("kafka_python.py", "unknown token", "AuthenticationFailedError")]
    [InlineData("kafka_python.py", "unknown certificate", "SSL")]
    [InlineData("kafka_python.py", "no permission", "TopicAuthorizationFailedError")]
    public Task A_refusal_is_that_of_Apache_Kafka(string script, string reason, string error) =>
        shared.Nodes.AssertRefusedAlikeAsync(reason, error, async (login, node) =>
            Json.LastLine(await RunAsync(script, login, node, "refused", "alice-orders")).GetString()!
        );

    private Task<Finished> RunAsync(string script, Login login, int node, string command, params string[] arguments)
    {
        string program = Client.Require(
            script switch
            {
                "kafkajs.mjs" => ForeignProgramFinder.KafkaJs,
                "platformatic.mjs" => ForeignProgramFinder.Platformatic,
                _ => ForeignProgramFinder.KafkaPython,
            }
        );
        return ChildProcess.RunAsync(
            program,
            [ForeignProgramFinder.Script(script), command, shared.Nodes.Bootstrap(login, node), .. arguments],
            environment: login.ForScript(),
            token: TestContext.Current.CancellationToken
        );
    }
}
