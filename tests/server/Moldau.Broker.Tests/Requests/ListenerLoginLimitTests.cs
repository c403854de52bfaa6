using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Requests.Authentication;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Requests;

public sealed class ListenerLoginLimitTests
{
    private const int InsidePort = 9095;

    [Fact]
    public void Silent_clients_of_one_listener_do_not_keep_those_of_the_same_address_from_another() =>
        SaslWorld.Run(
            static async world =>
            {
                RawClient[] silent =
                [
                    await world.ConnectAsync(SaslWorld.Port),
                    await world.ConnectAsync(SaslWorld.Port),
                    await world.ConnectAsync(SaslWorld.Port),
                ];
                Assert.Null(await (await world.ConnectAsync(SaslWorld.Port)).ReadFrameAsync());
                Assert.Equal(ErrorCode.None, (ErrorCode)(await SaslWorld.LogInAsync(await world.ConnectAsync(InsidePort))).ErrorCode);
                foreach (RawClient client in silent)
                    await client.CloseAsync();
            },
            ("listeners", $"PLAINTEXT://node:9092,SASL_PLAINTEXT://node:{SaslWorld.Port},INSIDE://node:{InsidePort}"),
            ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,INSIDE:SASL_PLAINTEXT"),
            (
                "listener.name.inside.plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"secret\";"
            ),
            ("moldau.login.max.connections.per.ip", "3")
        );
}
