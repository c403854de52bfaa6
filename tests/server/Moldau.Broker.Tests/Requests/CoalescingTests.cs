using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Requests;

public sealed class CoalescingTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(16, 1)]
    [InlineData(200, 4)]
    public async Task Responses_to_requests_that_were_received_together_are_sent_together(int requests, int sends)
    {
        using var world = new SimulatedWorld(1);
        byte[] together =
        [
            .. Enumerable.Range(0, requests).SelectMany(i => RawClient.Encode(new SaslHandshakeRequest { Mechanism = "x" }, 1, i)),
        ];
        var script = new ScriptedConnection(together, times: 1);
        var parts = new ServerParts(
            new NetworkOptions(),
            new HandlerTable([new SaslHandshakeHandler()]),
            world.Driver.Scheduler,
            new BufferPool(),
            new ResponseWriters(),
            NullLogger.Instance,
            failure => throw failure
        );
        await new ClientConnection(script, new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", "", 0, ListenerKind.Broker), parts).RunAsync();
        Assert.Equal(sends, script.Sends);
        Assert.Equal(requests * 14, script.SentBytes);
    }
}
