using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Controllers;

public sealed class LocalControllerChannelTests : IDisposable
{
    private readonly SimulatedWorld world = new(1);
    private readonly MetadataCache metadata = new();
    private readonly MemoryMetadataWriter log = new();

    public void Dispose() => world.Dispose();

    /// <summary>
    /// Runs a scenario with a channel to an active controller whose metadata this node publishes only when the scenario does.
    /// </summary>
    private void Run(Func<LocalControllerChannel, Task> scenario) =>
        world.Run(async () =>
        {
            var scheduler = world.Driver.Scheduler;
            var core = new Controller(
                new ControllerOptions
                {
                    ClusterId = "c",
                    NodeId = 1,
                    QuorumNodeIds = [1],
                    ConfigRules = new CatalogConfigRules(new Dictionary<string, string>()),
                    Random = new ControllerRandom(scheduler),
                }
            );
            log.Loop = new ControllerLoop(
                core,
                log,
                1,
                BootstrapMetadata.Records(MetadataVersion.Latest),
                scheduler,
                new Purgatory(scheduler.Time),
                NullLogger.Instance
            );
            log.Open(1, 0);
            log.Loop.LeaderChanged(1, 1);
            log.Loop.Start();
            await scenario(new LocalControllerChannel(log.Loop, metadata, scheduler, 60_000));
            await log.Loop.StopAsync();
        });

    private static CreateTopicsRequest Create(string name, int timeoutMs = 1_000) =>
        new()
        {
            TimeoutMs = timeoutMs,
            Topics =
            [
                new()
                {
                    Name = name,
                    NumPartitions = 1,
                    ReplicationFactor = 1,
                },
            ],
        };

    /// <summary>Lets virtual time pass inside an operation of the controller.</summary>
    private void Pass(TimeSpan time)
    {
        Task passed = world.Driver.Scheduler.Delay(time);
        world.RunUntil(() => passed.IsCompleted);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public void A_request_without_time_changes_nothing(int timeoutMs) =>
        Run(async channel =>
        {
            bool hasStarted = false;
            Assert.Equal(
                ErrorCode.RequestTimedOut,
                (await channel.SendAsync(Create("t", timeoutMs), 7, new CallingAuthorizer(() => hasStarted = true).Access)).Error
            );
            Assert.False(hasStarted);
        });

    [Fact]
    public void A_request_that_times_out_is_answered_only_after_its_operation_has_stopped_reading_it() =>
        Run(async channel =>
        {
            Task<ControllerAnswer<CreateTopicsResponse>>? asked = null;
            bool? wasAnswered = null;
            // The operation asks for permission while it reads the request.
            var authorizer = new CallingAuthorizer(() =>
            {
                Pass(TimeSpan.FromSeconds(6));
                wasAnswered = asked!.IsCompleted;
            });
            asked = channel.SendAsync(Create("t"), 7, authorizer.Access);
            Assert.Equal(ErrorCode.RequestTimedOut, (await asked).Error);
            Assert.False(wasAnswered);
        });

    [Fact]
    public void An_operation_that_has_not_started_when_its_request_times_out_never_starts() =>
        Run(async channel =>
        {
            Task<ControllerAnswer<CreateTopicsResponse>>? late = null;
            bool hasStarted = false;
            var busy = new CallingAuthorizer(() =>
            {
                late = channel.SendAsync(Create("late"), 7, new CallingAuthorizer(() => hasStarted = true).Access);
                Pass(TimeSpan.FromSeconds(2));
            });
            await channel.SendAsync(Create("busy", 10_000), 7, busy.Access);
            Assert.Equal(ErrorCode.RequestTimedOut, (await late!).Error);
            // Passes the loop after the late operation.
            await log.Loop.CommittedAsync([], 0, 0);
            Assert.False(hasStarted);
        });

    [Fact]
    public void Clients_are_answered_after_the_publication_on_this_node_and_other_nodes_before_it() =>
        Run(async channel =>
        {
            var client = channel.SendAsync(new UpdateFeaturesRequest(), 2, Access.Unrestricted);
            Assert.Equal((short)ErrorCode.StaleBrokerEpoch, (await channel.SendOwnAsync(new AllocateProducerIdsRequest()))!.ErrorCode);
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            Assert.False(client.IsCompleted);
            metadata.Publish(MetadataImage.Empty with { Provenance = new MetadataProvenance(1_000, 1, 0) });
            Assert.Equal(ErrorCode.None, (await client).Error);
        });

    /// <summary>Runs an action when the controller asks whether a topic's configurations may be described.</summary>
    private sealed class CallingAuthorizer(Action called) : IAuthorizer
    {
        public Access Access => new(Principal.Anonymous, "", this);

        public bool IsAllowed(Access caller, AclOperation operation, ResourceType type, string name)
        {
            called();
            return true;
        }
    }
}
