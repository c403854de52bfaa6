using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Requests.Pipeline;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Requests;

/// <summary>Bugs that show only when responses are sent.</summary>
public sealed class SendFailureTests
{
    /// <summary>
    /// Runs a connection whose client closes its sending side after one request, and whose sends fail. Returns the exception that ended the
    /// node.
    /// </summary>
    private static Exception? Run(Exception failure)
    {
        Exception? fatal = null;
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            var handler = new ScriptedHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, async context =>
            {
                context.AllowNextRequest();
                await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            });
            var parts = new ServerParts(
                new NetworkOptions(),
                new HandlerTable([handler]),
                world.Driver.Scheduler,
                new BufferPool(),
                new ResponseWriters(),
                NullLogger.Instance,
                cause => fatal = cause
            );
            var script = new ScriptedConnection(RawClient.Encode(new HeartbeatRequest(), 4, 1), times: 1) { SendFailure = failure };
            var connection = new ClientConnection(
                script,
                new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", "", 0, ListenerKind.Broker),
                parts
            );
            Task running = connection.RunAsync();
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10));
            Assert.True(running.IsCompleted);
        });
        return fatal;
    }

    [Fact]
    public void A_bug_while_responses_are_sent_ends_the_connection() => Assert.Null(Run(new InvalidOperationException("a bug")));

    [Fact]
    public void A_violated_invariant_while_responses_are_sent_ends_the_node()
    {
        var violation = new InvariantViolationException("broken");
        Assert.Same(violation, Run(violation));
    }
}
