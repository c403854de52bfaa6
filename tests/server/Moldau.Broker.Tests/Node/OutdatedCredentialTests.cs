using Moldau.Broker.Tests.Requests.Authentication;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Tests.Node;

/// <summary>
/// A controller that was away does not know which users were removed meanwhile. Other voters must be able to log in to it all the same, or
/// a quorum that starts would never have a leader.
/// </summary>
public sealed class OutdatedCredentialTests
{
    private const string Mechanism = "SCRAM-SHA-512",
        Login = "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"node\" password=\"secret\";";

    private static readonly (string Key, string Value)[] Settings =
    [
        ("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"),
        ("inter.broker.listener.name", "PLAINTEXT"),
        ("sasl.enabled.mechanisms", Mechanism),
        ("sasl.mechanism.inter.broker.protocol", Mechanism),
        ("sasl.mechanism.controller.protocol", Mechanism),
        ("listener.name.plaintext.scram-sha-512.sasl.jaas.config", Login),
        ("listener.name.controller.scram-sha-512.sasl.jaas.config", Login),
    ];

    [Fact]
    public void A_controller_that_starts_does_not_serve_users_that_were_removed_while_it_was_away() =>
        ClusterWorld.Run(
            1,
            3,
            0,
            static async cluster =>
            {
                for (int id = 1; id <= 3; id++)
                {
                    await cluster.FormatAsync(
                        id,
                        null,
                        $"{Mechanism}=[name=node,password=secret]",
                        $"{Mechanism}=[name=alice,password=first]",
                        $"{Mechanism}=[name=bob,password=first]"
                    );
                }

                await cluster.StartAllAsync(1, 2, 3);
                await cluster.StopAsync(3);
                await ChangeUsersAsync(cluster);
                await cluster.StopAsync(1);
                await cluster.StopAsync(2);

                Task start = cluster.StartAsync(3);
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(5));
                Assert.False(start.IsCompleted);
                foreach (string user in (string[])["alice", "bob"])
                    Assert.False(await IsServedAsync(await LogInAsync(cluster, user, "first")));

                RawClient early = await LogInAsync(cluster, "alice", "first");
                await cluster.StartAllAsync(1, 2);
                await start;
                Assert.False(await IsServedAsync(early));
                Assert.Null(await TryLogInAsync(cluster, "alice", "first"));
                Assert.Null(await TryLogInAsync(cluster, "bob", "first"));
                Assert.True(await IsServedAsync(await LogInAsync(cluster, "bob", "second")));
            },
            Settings
        );

    // Removes alice, and gives bob another password.
    private static async Task ChangeUsersAsync(ClusterWorld cluster)
    {
        ClientOptions options = SaslWorld.Options("node", "secret", Mechanism, host: "node1", port: 9092);
        await using var client = new KafkaClient(options, cluster.World.Driver.Transport, cluster.World.Driver.Scheduler);
        await client.Admin.ScramUsers.DeleteAsync("alice", Mechanism);
        await client.Admin.ScramUsers.SetAsync("bob", "second", Mechanism);
    }

    private static async Task<RawClient> LogInAsync(ClusterWorld cluster, string user, string password) =>
        await TryLogInAsync(cluster, user, password) ?? throw new InvalidOperationException($"{user} was refused");

    private static async Task<RawClient?> TryLogInAsync(ClusterWorld cluster, string user, string password)
    {
        var client = new RawClient(
            await cluster.World.Driver.Transport.ConnectAsync("node3", 9093, default),
            cluster.World.Driver.Scheduler
        );
        await client.AskAsync(new SaslHandshakeRequest { Mechanism = Mechanism }, 1);
        var login = new ScramClient(ScramMechanism.Sha512, user, password, "nonce");
        byte[]? token = login.Respond([]);
        while (token is not null)
        {
            SaslAuthenticateResponse response = await client.AskAsync(new SaslAuthenticateRequest { AuthBytes = token }, 2);
            if (response.ErrorCode != 0)
                return null;
            token = login.Respond(response.AuthBytes);
        }

        return client;
    }

    private static async Task<bool> IsServedAsync(RawClient client)
    {
        int correlation = await client.SendAsync(new DescribeClusterRequest { EndpointType = 2 }, 1);
        if (await client.ReadFrameAsync() is null)
            return false;
        Assert.True(correlation >= 0);
        return true;
    }
}
