using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Security.Authorization;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Controllers;

public sealed class TopicAutoCreationTests
{
    private const string Offsets = "__consumer_offsets";

    private readonly MetadataCache metadata = new();

    [Theory]
    [InlineData(ErrorCode.None)]
    [InlineData(ErrorCode.TopicAlreadyExists)]
    public void Waits_until_this_node_knows_the_topic_whichever_node_has_created_it(ErrorCode answer) =>
        Run(answer, async (created, scheduler) =>
        {
            await scheduler.Delay(TimeSpan.FromSeconds(2));
            Assert.False(created.IsDone);
            Publish();
            Assert.True(await created.WaitAsync());
        });

    [Fact]
    public void Does_not_wait_for_a_topic_that_this_node_never_sees() => Run(ErrorCode.None, async (created, scheduler) =>
        {
            await scheduler.Delay(TimeSpan.FromSeconds(11));
            Assert.True(created.IsDone);
        });

    [Fact]
    public void Ends_at_once_when_the_topic_cannot_be_created() => Run(ErrorCode.InvalidReplicationFactor, async (created, scheduler) =>
        {
            await scheduler.Delay(TimeSpan.FromMilliseconds(1));
            Assert.True(created.IsDone);
        });

    [Theory]
    [InlineData(-1, -1)]
    [InlineData(5, -1, "num.partitions", "5")]
    [InlineData(-1, 2, "default.replication.factor", "2")]
    public void The_defaults_of_the_broker_precede_those_of_the_controller(int partitions, short replicas, params string[] setting)
    {
        using var world = new SimulatedWorld(1);
        IScheduler scheduler = world.Driver.Scheduler;
        CreateTopicsRequest? sent = null;
        var controller = new ScriptedController(request =>
        {
            sent = (CreateTopicsRequest)request;
            return new CreateTopicsResponse();
        });
        var given = new Dictionary<string, string> { ["node.id"] = "1", ["log.dirs"] = "/data" };
        if (setting is [var key, var value])
            given[key] = value;
        new TopicAutoCreation(
            controller,
            metadata,
            NodeOptions.Parse(given),
            new CreationFailures(scheduler.Time, NullLogger.Instance),
            scheduler
        ).Begin("t", Access.Unrestricted);
        Assert.Equal((partitions, replicas), (sent!.Topics[0].NumPartitions, sent.Topics[0].ReplicationFactor));
    }

    [Fact]
    public void A_refusal_is_recorded_here_and_a_permission_by_the_controller()
    {
        using var world = new SimulatedWorld(1);
        IScheduler scheduler = world.Driver.Scheduler;
        var audit = new Trail();
        var authorizer = new AclAuthorizer([], allowsWithoutAcls: false, audit);
        authorizer.CompleteLoad();
        authorizer.Change(
            [],
            [
                new Acl(
                    ResourceType.Topic,
                    "allowed",
                    PatternType.Literal,
                    "User:alice",
                    Acl.Wildcard,
                    AclOperation.Create,
                    AclPermission.Allow
                ),
            ]
        );
        var options = NodeOptions.Parse(new Dictionary<string, string> { ["node.id"] = "1", ["log.dirs"] = "/data" });
        var controller = new ScriptedController(static _ => new CreateTopicsResponse());
        var creation = new TopicAutoCreation(
            controller,
            metadata,
            options,
            new CreationFailures(scheduler.Time, NullLogger.Instance),
            scheduler
        );
        var client = new Access(new Principal(Principal.User, "alice"), "10.0.0.1", authorizer);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, creation.Begin("allowed", client));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, creation.Begin("refused", client));
        Assert.Equal(["Create refused False"], audit.Records);
    }

    private void Run(ErrorCode answer, Func<Waiter, IScheduler, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        IScheduler scheduler = world.Driver.Scheduler;
        var controller = new ScriptedController(_ => new CreateTopicsResponse
        {
            Topics = [new() { Name = Offsets, ErrorCode = (short)answer }],
        });
        var options = NodeOptions.Parse(new Dictionary<string, string> { ["node.id"] = "1", ["log.dirs"] = "/data" });
        var creation = new TopicAutoCreation(
            controller,
            metadata,
            options,
            new CreationFailures(scheduler.Time, NullLogger.Instance),
            scheduler
        );
        world.Run(async () =>
        {
            var created = new Waiter();
            creation.Begin(Offsets, created);
            await scenario(created, scheduler);
        });
    }

    private void Publish()
    {
        var delta = new MetadataDelta(metadata.Image);
        delta.Replay(new TopicRecord { Name = Offsets, TopicId = new Uuid(1, 1) });
        metadata.Publish(delta.Apply(new MetadataProvenance(1, 1, 0)));
    }

    private sealed class Trail : IAuditTrail
    {
        public List<string> Records { get; } = [];

        public void Record(Access caller, AclOperation operation, ResourceType type, string name, bool isAllowed) =>
            Records.Add($"{operation} {name} {isAllowed}");
    }
}
