using Moldau.Broker.Tests.Handlers.Admin;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Configuration;

public sealed class AdvertisedListenersTests
{
    [Fact]
    public void Clients_of_an_unadvertised_listener_get_no_brokers() =>
        NodeWorld.Run(
            async world =>
            {
                var told = new AdminScenario(world, await world.ConnectAsync());
                var other = new AdminScenario(world, await world.ConnectAsync(9094));
                Assert.Equal(ErrorCode.None, await told.CreateAsync("t"));
                Assert.Equal(("node", 9092, ErrorCode.None), await MetadataAsync(told));
                Assert.Equal((null, 0, ErrorCode.ListenerNotFound), await MetadataAsync(other));
            },
            ("listeners", "PLAINTEXT://node:9092,INSIDE://node:9094"),
            ("advertised.listeners", "PLAINTEXT://node:9092"),
            ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,INSIDE:PLAINTEXT")
        );

    private static async Task<(string? Host, int Port, ErrorCode Error)> MetadataAsync(AdminScenario admin)
    {
        MetadataResponse response = await admin.Node.AskAsync(new MetadataRequest { Topics = null }, 12);
        MetadataResponse.MetadataResponseBroker? broker = response.Brokers.SingleOrDefault();
        return (broker?.Host, broker?.Port ?? 0, (ErrorCode)Assert.Single(Assert.Single(response.Topics).Partitions).ErrorCode);
    }
}
