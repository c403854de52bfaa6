using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node;
using Moldau.Broker.Publishing;
using Moldau.Broker.Tests.Controllers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Directories;

/// <summary>
/// Tests <c>log.dir.failure.timeout.ms</c>: a node stops if it cannot report a failed log directory to the controller in time.
/// </summary>
public sealed class FailureReportTests
{
    private const string Second = DirectoryScenario.Second;
    private static readonly (string, string) TenSeconds = ("log.dir.failure.timeout.ms", "10000");

    [Theory]
    [InlineData(Silence.Unreachable)]
    [InlineData(Silence.Refusing)]
    [InlineData(Silence.Hanging)]
    public void An_unreported_failure_stops_the_node_after_the_timeout(Silence silence) =>
        DirectoryScenario.Play(
            async play =>
            {
                var controller = new DeafController(play) { Silence = silence };
                BrokerLifecycle lifecycle = await controller.StartAsync();
                await FailAsync(play, lifecycle);

                await play.World.Scheduler.Delay(TimeSpan.FromSeconds(9));
                Assert.Empty(controller.Failures);
                await play.World.Scheduler.Delay(TimeSpan.FromSeconds(2));

                Assert.IsType<DirectoryFailureNotReportedException>(Assert.Single(controller.Failures));
                await lifecycle.StopAsync(clean: false);
            },
            TenSeconds
        );

    [Fact]
    public void A_failure_that_is_reported_before_the_timeout_does_not_stop_the_node() =>
        DirectoryScenario.Play(
            async play =>
            {
                var controller = new DeafController(play) { Silence = Silence.Unreachable };
                BrokerLifecycle lifecycle = await controller.StartAsync();
                await FailAsync(play, lifecycle);
                await play.World.Scheduler.Delay(TimeSpan.FromSeconds(5));
                controller.Silence = Silence.None;

                await play.World.Scheduler.Delay(TimeSpan.FromMinutes(1));

                Assert.Empty(controller.Failures);
                await lifecycle.StopAsync(clean: false);
            },
            TenSeconds
        );

    [Fact]
    public void A_failure_during_a_heartbeat_is_reported_by_the_next_one_at_once() =>
        DirectoryScenario.Play(
            async play =>
            {
                var controller = new DeafController(play) { Latency = TimeSpan.FromMilliseconds(500) };
                BrokerLifecycle lifecycle = await controller.StartAsync();
                while (!controller.IsAnswering)
                    await play.World.Scheduler.Delay(TimeSpan.FromMilliseconds(10));

                await FailAsync(play, lifecycle);
                Assert.True(controller.IsAnswering);
                await play.World.Scheduler.Delay(TimeSpan.FromSeconds(1));

                Assert.True(controller.HasReport);
                await lifecycle.StopAsync(clean: false);
            },
            TenSeconds
        );

    /// <summary>The controller takes replicas for lost that it finds in a failed directory.</summary>
    [Fact]
    public void A_failure_is_reported_after_the_replicas_that_were_moved_from_the_directory() =>
        DirectoryScenario.Play(
            async play =>
            {
                int moved = play.PartitionIn(Second);
                var published = new MetadataCache();
                published.Publish(play.World.Node.Services.Metadata.Image);
                var move = new AlterReplicaLogDirsRequest();
                move.Dirs.Add(new() { Path = DirectoryScenario.First, Topics = [new() { Name = "t", Partitions = [moved] }] });
                await play.Client.AskAsync(move, 2);
                Uuid first = play.World.Node.Services.Store.Directories[0].Id;
                await play.UntilAsync(image => play.Registration(moved).DirectoryOf(1) == first);
                var controller = new DeafController(play) { Metadata = published };
                BrokerLifecycle lifecycle = await controller.StartAsync();
                await FailAsync(play, lifecycle);
                await play.World.Scheduler.Delay(TimeSpan.FromMilliseconds(500));
                Assert.False(controller.HasAcceptedReport);

                published.Publish(play.World.Node.Services.Metadata.Image);
                await play.World.Scheduler.Delay(TimeSpan.FromMilliseconds(100));

                Assert.True(controller.HasAcceptedReport);
                await lifecycle.StopAsync(clean: false);
            },
            TenSeconds
        );

    [Fact]
    public void A_broker_sends_a_heartbeat_soon_after_a_change_of_the_controller() =>
        DirectoryScenario.Play(
            async play =>
            {
                var controller = new DeafController(play) { Silence = Silence.Unreachable };
                BrokerLifecycle lifecycle = await controller.StartAsync();
                await FailAsync(play, lifecycle);
                await play.World.Scheduler.Delay(TimeSpan.FromSeconds(4.5));
                Assert.False(controller.HasAcceptedReport);

                controller.Silence = Silence.None;
                await play.World.Scheduler.Delay(TimeSpan.FromMilliseconds(500));

                Assert.True(controller.HasAcceptedReport);
                await lifecycle.StopAsync(clean: false);
            },
            TenSeconds
        );

    [Fact]
    public void A_shutdown_ends_the_timeout() =>
        DirectoryScenario.Play(
            async play =>
            {
                var controller = new DeafController(play) { Silence = Silence.Unreachable };
                BrokerLifecycle lifecycle = await controller.StartAsync();
                await FailAsync(play, lifecycle);

                await lifecycle.StopAsync(clean: false);

                await play.World.Scheduler.Delay(TimeSpan.FromMinutes(1));
                Assert.Empty(controller.Failures);
            },
            TenSeconds
        );

    [Fact]
    public void A_node_continues_after_it_has_reported_a_failed_directory() =>
        DirectoryScenario.Play(
            async play =>
            {
                int kept = play.PartitionIn(DirectoryScenario.First);
                play.Break(Second);
                await play.ProduceAsync(play.PartitionIn(Second), "b");

                await play.World.Scheduler.Delay(TimeSpan.FromMinutes(1));

                Assert.False(play.World.Node.Completion.IsCompleted);
                Assert.Equal(ErrorCode.None, await play.ProduceAsync(kept, "b"));
            },
            TenSeconds
        );

    private static async Task FailAsync(DirectoryScenario play, BrokerLifecycle lifecycle)
    {
        play.Break(Second);
        Assert.Equal(ErrorCode.KafkaStorageError, await play.ProduceAsync(play.PartitionIn(Second), "b"));
        lifecycle.DirectoriesChanged();
    }

    /// <summary>Specifies how the controller handles heartbeats that report a failed directory.</summary>
    public enum Silence
    {
        None,
        Unreachable,
        Refusing,
        Hanging,
    }

    /// <summary>
    /// A controller that does not accept reports of failed directories, with a separate broker lifecycle on the log directories of the
    /// scenario's node.
    /// </summary>
    private sealed class DeafController(DirectoryScenario play)
    {
        public Silence Silence { get; set; }

        /// <summary>Gets or sets the metadata that the broker has seen.</summary>
        public MetadataCache Metadata { get; set; } = play.World.Node.Services.Metadata;

        /// <summary>Gets or sets how long a heartbeat takes.</summary>
        public TimeSpan Latency { get; set; }

        public bool IsAnswering { get; private set; }

        /// <summary>Gets whether a heartbeat has reported a failed directory.</summary>
        public bool HasReport { get; private set; }

        /// <summary>Gets whether a heartbeat that reported a failed directory was accepted.</summary>
        public bool HasAcceptedReport { get; private set; }

        public List<Exception> Failures { get; } = [];

        public async Task<BrokerLifecycle> StartAsync()
        {
            BrokerNode node = play.World.Node;
            SimulatedProcess process = play.World.Machine.Process!;
            var context = new NodeContext(
                NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data"), new("log.dir.failure.timeout.ms", "10000")]),
                process.Transport,
                process.Files,
                play.World.Scheduler,
                new NodeLogger(NullLogger.Instance),
                Failures.Add
            )
            {
                Metadata = Metadata,
            };
            var lifecycle = new BrokerLifecycle(
                context,
                new ScriptedController(AnswerAsync),
                () => node.Services.Store.Directories,
                node.Services.Partitions
            );
            await lifecycle.StartAsync(new BrokerRegistrationRequest(), TestContext.Current.CancellationToken);
            return lifecycle;
        }

        private async Task<IResponse?> AnswerAsync(IRequest request)
        {
            if (request is BrokerHeartbeatRequest heartbeat && Latency > TimeSpan.Zero)
            {
                HasReport |= heartbeat.OfflineLogDirs.Count > 0;
                IsAnswering = true;
                await play.World.Scheduler.Delay(Latency);
                IsAnswering = false;
            }

            IResponse? response = await DecideAsync(request);
            HasAcceptedReport |=
                request is BrokerHeartbeatRequest { OfflineLogDirs.Count: > 0 }
                && response is BrokerHeartbeatResponse { ErrorCode: (short)ErrorCode.None };
            return response;
        }

        private Task<IResponse?> DecideAsync(IRequest request) =>
            request switch
            {
                BrokerRegistrationRequest => Task.FromResult<IResponse?>(new BrokerRegistrationResponse { BrokerEpoch = 0 }),
                BrokerHeartbeatRequest { OfflineLogDirs.Count: > 0 } when Silence == Silence.Unreachable => Task.FromResult<IResponse?>(
                    null
                ),
                BrokerHeartbeatRequest { OfflineLogDirs.Count: > 0 } when Silence == Silence.Refusing => Task.FromResult<IResponse?>(
                    new BrokerHeartbeatResponse { ErrorCode = (short)ErrorCode.NotController }
                ),
                BrokerHeartbeatRequest { OfflineLogDirs.Count: > 0 } when Silence == Silence.Hanging =>
                    new TaskCompletionSource<IResponse?>().Task,
                BrokerHeartbeatRequest => Task.FromResult<IResponse?>(new BrokerHeartbeatResponse { IsFenced = false }),
                _ => throw new NotSupportedException(),
            };
    }
}
