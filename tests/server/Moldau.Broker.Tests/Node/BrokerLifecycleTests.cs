using System.Collections.Immutable;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Tests.Controllers;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node;

public sealed class BrokerLifecycleTests
{
    [Theory]
    [InlineData(true, "DUPLICATE_BROKER_REGISTRATION")]
    [InlineData(false, "it did not answer")]
    public void The_start_fails_with_the_last_error_if_the_registration_takes_too_long(bool answers, string reason)
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            var scheduler = world.Driver.Scheduler;
            NodeOptions options = NodeOptions.Parse(
                new Dictionary<string, string>
                {
                    ["node.id"] = "1",
                    ["log.dirs"] = "/data",
                    ["initial.broker.registration.timeout.ms"] = "5000",
                }
            );
            using var node = new NodeContext(
                options,
                world.Driver.Transport,
                world.Driver.Files,
                scheduler,
                new NodeLogger(NullLogger.Instance),
                _ => { }
            );
            var refused = new BrokerRegistrationResponse { ErrorCode = (short)ErrorCode.DuplicateBrokerRegistration };
            var lifecycle = new BrokerLifecycle(
                node,
                new ScriptedController(
                    (IRequest _) => answers ? Task.FromResult<IResponse?>(refused) : new TaskCompletionSource<IResponse?>().Task
                ),
                () => [],
                new PartitionTable()
            );
            DateTimeOffset began = scheduler.Time.GetUtcNow();
            NodeStartException failure = await Assert.ThrowsAsync<NodeStartException>(() =>
                lifecycle.StartAsync(new BrokerRegistrationRequest(), CancellationToken.None)
            );
            Assert.Contains("initial.broker.registration.timeout.ms", failure.Message);
            Assert.Contains(reason, failure.Message);
            Assert.Equal(5, (scheduler.Time.GetUtcNow() - began).TotalSeconds, 0.1);
        });
    }

    [Fact]
    public void A_start_can_be_cancelled_after_the_controller_has_unfenced_the_broker()
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            var scheduler = world.Driver.Scheduler;
            using var node = new NodeContext(
                NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data")]),
                world.Driver.Transport,
                world.Driver.Files,
                scheduler,
                new NodeLogger(NullLogger.Instance),
                _ => { }
            );
            // The metadata that says so never arrives, because the quorum has failed.
            var controller = new ScriptedController(
                (IRequest request) =>
                    request is BrokerHeartbeatRequest
                        ? new BrokerHeartbeatResponse { IsFenced = false }
                        : new BrokerRegistrationResponse { BrokerEpoch = -1 }
            );
            var lifecycle = new BrokerLifecycle(node, controller, () => [], new PartitionTable());
            using var cancelled = new CancellationTokenSource();
            Task start = lifecycle.StartAsync(new BrokerRegistrationRequest(), cancelled.Token);
            await scheduler.Delay(TimeSpan.FromSeconds(1));
            Assert.False(start.IsCompleted);
            cancelled.Cancel();
            await scheduler.Delay(TimeSpan.FromSeconds(1));
            Assert.True(start.IsCanceled);
            await lifecycle.StopAsync(clean: false);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_broker_whose_registration_was_replaced_by_that_of_an_earlier_run_registers_again(bool isAnswerLost)
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            var scheduler = world.Driver.Scheduler;
            using var node = new NodeContext(
                NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data")]),
                world.Driver.Transport,
                world.Driver.Files,
                scheduler,
                new NodeLogger(NullLogger.Instance),
                _ => { }
            );
            long registered = 0;
            List<long> heard = [];
            var controller = new ScriptedController(
                (IRequest request) =>
                {
                    if (request is not BrokerHeartbeatRequest heartbeat)
                    {
                        bool isRepeated = node.Metadata.Image.Cluster.Broker(1)?.IncarnationId == new Uuid(1, 1);
                        if (!isRepeated)
                            registered = Publish(node, new Uuid(1, 1));
                        return isAnswerLost && registered == 3 && !isRepeated
                            ? null
                            : new BrokerRegistrationResponse { BrokerEpoch = registered };
                    }

                    heard.Add(heartbeat.BrokerEpoch);
                    return heartbeat.BrokerEpoch == registered
                        ? new BrokerHeartbeatResponse { IsFenced = false }
                        : new BrokerHeartbeatResponse { ErrorCode = (short)ErrorCode.StaleBrokerEpoch };
                }
            );
            var lifecycle = new BrokerLifecycle(node, controller, () => [], new PartitionTable());
            await lifecycle.StartAsync(new BrokerRegistrationRequest { IncarnationId = new Uuid(1, 1) }, CancellationToken.None);
            registered = Publish(node, new Uuid(1, 0));
            await scheduler.Delay(TimeSpan.FromSeconds(10));
            Assert.Equal((3, 3, 3), (registered, node.BrokerEpoch, heard[^1]));
            await lifecycle.StopAsync(clean: false);
        });
    }

    // Publishes a registration, and returns its epoch.
    private static long Publish(NodeContext node, Uuid incarnation)
    {
        MetadataImage image = node.Metadata.Image;
        long epoch = Math.Max(0, image.Provenance.LastContainedOffset) + 1;
        var broker = new BrokerRegistration
        {
            Id = 1,
            Epoch = epoch,
            IncarnationId = incarnation,
            Listeners = [],
            SupportedFeatures = ImmutableSortedDictionary<string, LevelRange>.Empty,
            Fenced = false,
        };
        node.Metadata.Publish(
            image with
            {
                Provenance = new MetadataProvenance(epoch, 1, 0),
                Cluster = image.Cluster with { Brokers = image.Cluster.Brokers.SetItem(1, broker) },
            }
        );
        return epoch;
    }
}
