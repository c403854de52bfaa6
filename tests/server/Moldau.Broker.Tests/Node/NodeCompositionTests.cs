using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Node.Parts;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests the parts of a node for each role, and the order in which they start and stop.</summary>
public sealed class NodePartsTests
{
    [Fact]
    public void A_controller_has_no_partitions_and_no_groups()
    {
        Type[] controller = PartsOf(new NodeRoles(IsBroker: false, IsController: true));
        Assert.DoesNotContain(typeof(PartitionsPart), controller);
        Assert.DoesNotContain(typeof(CoordinatorsPart), controller);
        Assert.Contains(typeof(ControllerPart), controller);
        Type[] combined = PartsOf(new NodeRoles(IsBroker: true, IsController: true));
        Assert.Equal(
            controller,
            combined.Except([
                typeof(StorePart),
                typeof(PartitionsPart),
                typeof(ReplicationPart),
                typeof(SuspensionPart),
                typeof(RepairPart),
                typeof(DelayMeter),
                typeof(ActivityPart),
                typeof(CoordinatorsPart),
                typeof(TelemetryPart),
                typeof(SharingPart),
                typeof(PeersPart),
            ])
        );
    }

    [Fact]
    public void A_broker_alone_has_no_controller()
    {
        Type[] broker = PartsOf(new NodeRoles(IsBroker: true, IsController: false));
        Assert.Equal([typeof(ControllerPart)], PartsOf(new NodeRoles(IsBroker: true, IsController: true)).Except(broker));
    }

    [Fact]
    public void Parts_start_in_order_and_stop_in_reverse_order() =>
        WithContext(async context =>
        {
            List<string> calls = [];
            var node = new RunningNode(context, [new RecordingPart("a", calls), new RecordingPart("b", calls)]);
            await node.StartAsync(CancellationToken.None);
            await node.StopAsync(clean: true);
            Assert.Equal(["a starts", "b starts", "a sees all started", "b sees all started", "b stops", "a stops"], calls);
        });

    [Fact]
    public void After_a_failed_start_only_parts_whose_start_has_begun_are_stopped() =>
        WithContext(async context =>
        {
            List<string> calls = [];
            var node = new RunningNode(
                context,
                [new RecordingPart("a", calls), new RecordingPart("b", calls) { Fails = true }, new RecordingPart("c", calls)]
            );
            await Assert.ThrowsAsync<IOException>(() => node.StartAsync(CancellationToken.None));
            await node.StopAsync(clean: false);
            Assert.Equal(["a starts", "b starts", "b stops", "a stops"], calls);
        });

    private static Type[] PartsOf(NodeRoles roles)
    {
        Type[] parts = [];
        WithContext(context =>
        {
            parts = [.. NodeComposition.Create(context, roles, null).Select(part => part.GetType())];
            return Task.CompletedTask;
        });
        return parts;
    }

    private static void WithContext(Func<NodeContext, Task> act)
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            var options = NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data")]);
            using var context = new NodeContext(
                options,
                world.Driver.Transport,
                world.Driver.Files,
                world.Driver.Scheduler,
                new NodeLogger(NullLogger.Instance),
                _ => { }
            );
            await act(context);
        });
    }

    private sealed class RecordingPart(string name, List<string> calls) : NodePart
    {
        public bool Fails { get; init; }

        public override Task StartAsync(CancellationToken cancellation)
        {
            calls.Add($"{name} starts");
            return Fails ? Task.FromException(new IOException("no disk")) : Task.CompletedTask;
        }

        public override void AllStarted() => calls.Add($"{name} sees all started");

        public override Task StopAsync(bool clean)
        {
            calls.Add($"{name} stops");
            return Task.CompletedTask;
        }
    }
}
