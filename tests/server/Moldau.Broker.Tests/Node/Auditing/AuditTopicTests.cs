using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Controllers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Node.Auditing;

public sealed class AuditTopicTests
{
    private const string Topic = "audit",
        Authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    private const int AdminPort = 9094,
        NotWritten = 231,
        Incomplete = 232;
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    // Clients are User:ANONYMOUS, and the node itself is User:admin.
    private static readonly (string Key, string Value)[] Guarded =
    [
        ("listeners", $"PLAINTEXT://node:9092,ADMIN://node:{AdminPort}"),
        ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,ADMIN:PLAINTEXT"),
        ("inter.broker.listener.name", "ADMIN"),
        ("listener.name.admin.moldau.anonymous.principal", "User:admin"),
        ("authorizer.class.name", Authorizer),
        ("super.users", "User:admin"),
        ("moldau.audit.topic", Topic),
    ];

    [Fact]
    public void The_audit_topic_contains_the_entries_and_is_readable_only_with_permission() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                await client.AskAsync(new DescribeAclsRequest(), 3);
                await world.Scheduler.Delay(Minute);
                JsonNode first = JsonNode.Parse((await ReadAsync(await world.ConnectAsync(AdminPort))).Records[0])!;
                Assert.Equal(
                    ("User:ANONYMOUS", "Describe", "Cluster", "kafka-cluster", false),
                    (
                        (string?)first["principal"],
                        (string?)first["operation"],
                        (string?)first["resourceType"],
                        (string?)first["resource"],
                        (bool)first["allowed"]!
                    )
                );
                Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await ReadAsync(client)).Error);
            },
            Guarded
        );

    [Fact]
    public void Has_one_record_of_a_topic_that_is_created_automatically() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync(AdminPort);
                var request = new MetadataRequest { Topics = [new() { Name = "new" }], AllowAutoTopicCreation = true };
                while ((await client.AskAsync(request, 9)).Topics[0].ErrorCode != 0)
                    await world.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
                await world.Scheduler.Delay(Minute);
                IEnumerable<JsonNode> records = (await ReadAsync(client)).Records.Select(static record => JsonNode.Parse(record)!);
                Assert.Single(records, static record => ((string?)record["operation"], (string?)record["resource"]) == ("Create", "new"));
            },
            [.. Guarded, ("moldau.audit.allowed", "true")]
        );

    [Fact]
    public void The_audit_topic_is_protected_even_if_topics_without_ACLs_are_open() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync(Topic);
                await world.CreateTopicAsync("open");
                RawClient client = await world.ConnectAsync();
                Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await ReadAsync(client)).Error);
                Assert.Equal(0, (await client.AskAsync(Batches.Fetch("open", 0, 0), 12)).Responses[0].Partitions[0].ErrorCode);
            },
            [.. Guarded, ("allow.everyone.if.no.acl.found", "true")]
        );

    [Fact]
    public void Counts_records_that_the_topic_refuses() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync(Topic, 1, ("max.message.bytes", "100"));
                RawClient client = await world.ConnectAsync();
                for (int i = 0; i < 3; i++)
                {
                    await client.AskAsync(new DescribeAclsRequest(), 3);
                    await world.Scheduler.Delay(Minute);
                }

                await world.Node.Services.Controller.SendOwnAsync(
                    new IncrementalAlterConfigsRequest
                    {
                        Resources =
                        [
                            new()
                            {
                                ResourceType = 2,
                                ResourceName = Topic,
                                Configs = [new() { Name = "max.message.bytes", Value = "1000000" }],
                            },
                        ],
                    }
                );
                await client.AskAsync(new DescribeAclsRequest(), 3);
                await world.Scheduler.Delay(Minute);
                Assert.Equal(
                    3,
                    (int)
                        JsonNode.Parse(Assert.Single((await ReadAsync(await world.ConnectAsync(AdminPort))).Records))!["notRecordedBefore"]!
                );
            },
            Guarded
        );

    [Theory]
    [InlineData("1", new int[0])]
    [InlineData("3", new[] { NotWritten, Incomplete })]
    public void A_topic_that_cannot_be_created_is_reported_and_does_not_delay_the_stop(string replicas, int[] expected) =>
        NodeWorld.Prepare(async world =>
        {
            var log = new EventLog();
            world.Loggers = log;
            await world.StartNodeAsync([.. Guarded, ("offsets.topic.replication.factor", replicas)]);
            await (await world.ConnectAsync()).AskAsync(new DescribeAclsRequest(), 3);
            await world.Scheduler.Delay(Minute);
            long start = world.Time.GetTimestamp();
            await world.StopNodeAsync();
            Assert.InRange(world.Time.GetElapsedTime(start), TimeSpan.Zero, TimeSpan.FromSeconds(15));
            Assert.Equal(expected, log.Events.Where(static id => id is NotWritten or Incomplete));
        });

    [Fact]
    public void All_nodes_write_to_it_and_writing_causes_no_further_records() =>
        ClusterWorld.Run(
            1,
            async cluster =>
            {
                for (int id = 1; id <= 3; id++)
                    await (await cluster.ConnectAsync(id)).AskAsync(new DescribeAclsRequest(), 3);
                await cluster.World.Driver.Scheduler.Delay(Minute / 6);
                RawClient client = await cluster.ConnectAsync(
                    cluster.Node(1).Context.Metadata.Image.Topics.Find(Topic)!.Partition(0)!.Leader
                );
                List<string> early = (await ReadAsync(client)).Records;
                Assert.Equal(3, early.Count(static record => (string?)JsonNode.Parse(record)!["resourceType"] == "Cluster"));
                await cluster.World.Driver.Scheduler.Delay(Minute / 2);
                Assert.Equal(early, (await ReadAsync(client)).Records);
            },
            ("authorizer.class.name", Authorizer),
            ("super.users", "User:ANONYMOUS"),
            ("moldau.audit.topic", Topic),
            ("moldau.audit.allowed", "true")
        );

    private static async Task<(ErrorCode Error, List<string> Records)> ReadAsync(RawClient client)
    {
        FetchResponse.PartitionData partition = (await client.AskAsync(Batches.Fetch(Topic, 0, 0), 12)).Responses[0].Partitions[0];
        return ((ErrorCode)partition.ErrorCode, partition.ErrorCode == 0 ? Batches.Values(partition.Records) : []);
    }

    private sealed class EventLog : ILoggerFactory, ILogger
    {
        public List<int> Events { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) { }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Events.Add(eventId.Id);

        public void Dispose() { }
    }
}
