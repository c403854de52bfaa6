using System.Text;
using Moldau.Broker.Tests.Node;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>Our client and a whole node log in to each other.</summary>
public sealed class SaslClientTests
{
    [Fact]
    public void A_wrong_login_fails_at_once_and_names_its_cause() =>
        SaslWorld.Run(static async world =>
        {
            await SaslWorld.AddScramUserAsync(world, "carol", "secret");
            (ClientOptions Options, string Reason)[] wrong =
            [
                (SaslWorld.Options(password: "guess"), "Authentication failed: Invalid username or password"),
                (SaslWorld.Options("carol", "guess", "SCRAM-SHA-256"), "invalid credentials with SASL mechanism SCRAM-SHA-256"),
                (SaslWorld.Options(mechanism: "SCRAM-SHA-512"), "it offers PLAIN, SCRAM-SHA-256 (sasl.mechanism)"),
                (SaslWorld.Options(port: 9092), "its listener does not use SASL (security.protocol)"),
                (SaslWorld.Options(mechanism: "DIGEST-MD5"), "DIGEST-MD5 is not supported"),
            ];
            foreach ((ClientOptions options, string reason) in wrong)
            {
                await using var client = new KafkaClient(options, world.World.Driver.Transport, world.Scheduler);
                await using var producer = new Producer(client);
                long start = world.Time.GetTimestamp();
                foreach (
                    Func<Task> use in (Func<Task>[])
                        [() => client.Admin.Topics.ListAsync(), () => producer.ProduceAsync(new ProducerRecord("t", "x"u8.ToArray()))]
                )
                {
                    KafkaException refused = await Assert.ThrowsAsync<KafkaException>(use);
                    Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
                    Assert.False(refused.IsRetriable);
                }

                Assert.True(world.Time.GetElapsedTime(start) < TimeSpan.FromSeconds(5));
            }
        });

    [Theory]
    [InlineData("alice", "PLAIN")]
    [InlineData("carol", "SCRAM-SHA-256")]
    public void A_client_logs_in_again_before_its_session_ends_and_loses_no_request(string user, string mechanism) =>
        SaslWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                await SaslWorld.AddScramUserAsync(world, "carol", "secret");
                await using KafkaConnection connection = await KafkaConnection.OpenAsync(
                    world.World.Driver.Transport,
                    world.Scheduler,
                    "node",
                    SaslWorld.Port,
                    SaslWorld.Options(user, mechanism: mechanism)
                );
                for (int second = 0; second < 40; second++)
                {
                    Task<MetadataResponse>[] pipelined =
                    [
                        .. Enumerable.Range(0, 5).Select(_ => connection.SendAsync(new MetadataRequest())),
                    ];
                    foreach (Task<MetadataResponse> response in pipelined)
                        Assert.Single((await response).Brokers);
                    await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                }
            },
            ("connections.max.reauth.ms", "5000")
        );

    [Fact]
    public void A_delegation_token_logs_in_as_its_owner_until_it_expires_and_creates_no_other() =>
        SaslWorld.Run(
            static async world =>
            {
                RawClient alice = await world.ConnectAsync(SaslWorld.Port);
                await SaslWorld.LogInAsync(alice);
                CreateDelegationTokenResponse token = await alice.AskAsync(new CreateDelegationTokenRequest { MaxLifetimeMs = -1 }, 3);
                Assert.Equal((ErrorCode.None, "alice"), ((ErrorCode)token.ErrorCode, token.PrincipalName));
                Assert.Equal(
                    token.TokenId,
                    Assert.Single((await alice.AskAsync(new DescribeDelegationTokenRequest { Owners = null }, 3)).Tokens).TokenId
                );
                Assert.Equal(
                    ErrorCode.DelegationTokenRequestNotAllowed,
                    (ErrorCode)(await (await world.ConnectAsync()).AskAsync(new CreateDelegationTokenRequest(), 3)).ErrorCode
                );

                ClientOptions options = SaslWorld.Options(
                    token.TokenId,
                    Convert.ToBase64String(token.Hmac),
                    "SCRAM-SHA-256",
                    isToken: true
                );
                await using (
                    KafkaConnection connection = await KafkaConnection.OpenAsync(
                        world.World.Driver.Transport,
                        world.Scheduler,
                        "node",
                        SaslWorld.Port,
                        options
                    )
                )
                    Assert.Equal(
                        ErrorCode.DelegationTokenRequestNotAllowed,
                        (ErrorCode)(await connection.SendAsync(new CreateDelegationTokenRequest())).ErrorCode
                    );
                await world.Scheduler.Delay(TimeSpan.FromMinutes(2));
                await Assert.ThrowsAsync<KafkaException>(() =>
                    KafkaConnection.OpenAsync(world.World.Driver.Transport, world.Scheduler, "node", SaslWorld.Port, options)
                );
                Assert.Empty((await alice.AskAsync(new DescribeDelegationTokenRequest { Owners = null }, 3)).Tokens);
            },
            ("delegation.token.secret.key", "key"),
            ("delegation.token.expiry.time.ms", "60000"),
            ("delegation.token.expiry.check.interval.ms", "5000")
        );

    [Fact]
    public void A_member_of_a_role_creates_no_token_for_another() =>
        SaslWorld.Run(
            static async world =>
            {
                var memberships = new CreateAclsRequest();
                foreach (string user in (string[])["User:alice", "User:bob"])
                {
                    memberships.Creations.Add(
                        new()
                        {
                            ResourceType = (sbyte)ResourceType.User,
                            ResourceName = user,
                            ResourcePatternType = (sbyte)PatternType.Literal,
                            Principal = "Role:billing",
                            Host = "*",
                            Operation = (sbyte)AclOperation.All,
                            PermissionType = (sbyte)AclPermission.Allow,
                        }
                    );
                }

                Assert.All((await (await world.ConnectAsync()).AskAsync(memberships, 3)).Results, static result =>
                    Assert.Equal(0, result.ErrorCode)
                );
                RawClient alice = await world.ConnectAsync(SaslWorld.Port);
                await SaslWorld.LogInAsync(alice);
                var ofBob = new CreateDelegationTokenRequest
                {
                    OwnerPrincipalType = "User",
                    OwnerPrincipalName = "bob",
                    MaxLifetimeMs = -1,
                };
                Assert.Equal(ErrorCode.DelegationTokenAuthorizationFailed, (ErrorCode)(await alice.AskAsync(ofBob, 3)).ErrorCode);
            },
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("super.users", "User:ANONYMOUS"),
            ("delegation.token.secret.key", "key")
        );

    [Fact]
    public void Scram_users_are_described_without_their_secrets() =>
        SaslWorld.Run(static async world =>
        {
            await SaslWorld.AddScramUserAsync(world, "carol", "secret");
            RawClient client = await world.ConnectAsync();
            DescribeUserScramCredentialsResponse all = await client.AskAsync(new DescribeUserScramCredentialsRequest { Users = null }, 0);
            Assert.Equal(
                ("carol", 1, 4096),
                (all.Results[0].User, all.Results[0].CredentialInfos[0].Mechanism, all.Results[0].CredentialInfos[0].Iterations)
            );
            DescribeUserScramCredentialsResponse named = await client.AskAsync(
                new DescribeUserScramCredentialsRequest
                {
                    Users = [new() { Name = "x" }, new() { Name = "carol" }, new() { Name = "carol" }],
                },
                0
            );
            Assert.Equal(
                [ErrorCode.ResourceNotFound, ErrorCode.DuplicateResource],
                named.Results.Select(static result => (ErrorCode)result.ErrorCode)
            );
        });
}
