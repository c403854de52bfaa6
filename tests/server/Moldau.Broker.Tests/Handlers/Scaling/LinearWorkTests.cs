using Moldau.Broker.Node.Parts;
using Moldau.Broker.Requests;
using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Handlers.Scaling;

/// <summary>
/// Sends each API that a node serves requests in which one of its arrays is long. The whole node runs on the thread of the test, so that
/// the processor time of that thread is the work of handler, coordinator and controller.
/// </summary>
public sealed class LinearWorkTests
{
    private const int Few = 400,
        Many = 10 * Few;
    private const int ControllerPort = 9093;

    /// <summary>
    /// The compiler, the garbage collector and other tests add to single measurements, and some requests are close to the limit because
    /// they outgrow the caches. Work that is not linear shows in all measurements.
    /// </summary>
    private const int Attempts = 20;

    private static readonly TimeSpan Noise = TimeSpan.FromMilliseconds(3);

    private static readonly (string, string)[] Settings =
    [
        .. ShareWorld.NodeSettings,
        ("process.roles", "broker,controller"),
        ("listeners", $"PLAINTEXT://node:9092,CONTROLLER://node:{ControllerPort}"),
        ("controller.listener.names", "CONTROLLER"),
        ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ("super.users", "User:ANONYMOUS"),
        ("group.initial.rebalance.delay.ms", "0"),
        ("transaction.state.log.num.partitions", "1"),
        ("transaction.state.log.replication.factor", "1"),
        ("transaction.state.log.min.isr", "1"),
    ];

    /// <summary>What one of these creates is deleted after each measurement, and what the other deletes is created before.</summary>
    private static readonly (LongRequest Creation, LongRequest Deletion)[] Pairs =
    [
        (Outermost(ApiKey.CreateTopics, 7), Outermost(ApiKey.DeleteTopics, 6)),
        (Outermost(ApiKey.CreateAcls, 3), Outermost(ApiKey.DeleteAcls, 3)),
    ];

    [Fact]
    [Trait("category", "long")]
    public void Ten_times_the_elements_cost_at_most_twenty_times_the_work()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "reads the processor time of a thread as Linux has it");
        NodeWorld.Prepare(
            async world =>
            {
                await world.StartNodeAsync(Settings);
                RawClient broker = await world.ConnectAsync();
                NamedThings things = await PrepareAsync(world, broker);
                List<string> slow = [];
                // Requests for the controller may take the topics of the others offline.
                IEnumerable<ApiHandler> handlers = world.Node.Part<ListenersPart>().Table.All;
                foreach (ApiHandler handler in handlers.OrderBy(static each => (!each.IsServedOn(ListenerKind.Broker), each.Key)))
                {
                    RawClient client = handler.IsServedOn(ListenerKind.Broker) ? broker : await world.ConnectAsync(ControllerPort);
                    foreach (LongRequest request in LongRequest.AllOf(handler.Key, handler.MinVersion, handler.MaxVersion))
                    {
                        if (request is { Api: ApiKey.DeleteTopics or ApiKey.CreateAcls or ApiKey.DeleteAcls, Naming: Naming.Existing })
                            continue;
                        if (await FindExcessAsync(client, request, things) is { } excess)
                            slow.Add(excess);
                    }
                }

                Assert.True(slow.Count == 0, string.Join('\n', slow));
            },
            limit: TimeSpan.FromHours(2)
        );
    }

    private static LongRequest Outermost(ApiKey api, short version) =>
        LongRequest.AllOf(api, version, version).Single(static request => request is { Path.Count: 1, Naming: Naming.Unknown });

    // Returns the measurements if all of them show too much work.
    private static async Task<string?> FindExcessAsync(RawClient client, LongRequest request, NamedThings things)
    {
        await MeasureAsync(client, request, Few / 10, things);
        List<string> measured = [];
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            // The next collection is far away then.
            if (attempt > 0)
                GC.Collect(1);
            TimeSpan few = await MeasureAsync(client, request, Few, things),
                many = await MeasureAsync(client, request, Many, things);
            if (many <= 20 * few + Noise)
                return null;
            measured.Add($"{few.TotalMilliseconds:F1} and {many.TotalMilliseconds:F1} ms");
        }

        return $"{request}: {string.Join(", ", measured)}";
    }

    private static async Task<TimeSpan> MeasureAsync(RawClient client, LongRequest request, int elements, NamedThings things)
    {
        var pairs = request is { Path.Count: 1, Naming: Naming.Unknown } ? Pairs : [];
        foreach ((LongRequest creation, _) in pairs.Where(pair => pair.Deletion.Api == request.Api))
            await SendAsync(client, creation, elements, things);
        if (request.Api is ApiKey.ShareFetch or ApiKey.ShareAcknowledge)
            await client.AskAsync(new ShareFetchRequest { GroupId = "shared", MemberId = "member" }, 2);
        TimeSpan used = await SendAsync(client, request, elements, things);
        foreach ((_, LongRequest deletion) in pairs.Where(pair => pair.Creation.Api == request.Api))
            await SendAsync(client, deletion, elements, things);
        return used;
    }

    // Returns the processor time until the answer.
    private static async Task<TimeSpan> SendAsync(RawClient client, LongRequest request, int elements, NamedThings things)
    {
        byte[] frame = RawClient.Encode(request.Build(elements, things), request.Version, 0);
        (int thread, TimeSpan begun) = (Environment.CurrentManagedThreadId, ThreadTime.Now());
        await client.SendBytesAsync(frame);
        byte[]? answer = await client.ReadFrameAsync();
        TimeSpan used = ThreadTime.Now() - begun;
        Assert.True(answer is not null, $"{request} was not answered");
        Assert.Equal(thread, Environment.CurrentManagedThreadId);
        return used;
    }

    private static async Task<NamedThings> PrepareAsync(NodeWorld world, RawClient client)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 30_000 };
        for (int i = 0; i < Many; i++)
            request.Topics.Add(
                new()
                {
                    Name = $"topic-{i}",
                    NumPartitions = 1,
                    ReplicationFactor = 1,
                }
            );
        CreateTopicsResponse created = await client.AskAsync(request, 7);
        Assert.All(created.Topics, static topic => Assert.Equal(0, topic.ErrorCode));
        Uuid wide = await world.CreateTopicAsync("wide", Many);
        await GroupApiClient.ConnectAsync(world);
        await ShareMember.InitializeAsync(world, wide, partitions: Many, groupId: "shared");
        var init = new InitProducerIdRequest { TransactionalId = "transaction", TransactionTimeoutMs = 900_000 };
        await client.AskAsync(new FindCoordinatorRequest { KeyType = 1, CoordinatorKeys = [init.TransactionalId] }, 4);
        InitProducerIdResponse producer;
        while ((producer = await client.AskAsync(init, 4)).ErrorCode != 0)
            await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        return new NamedThings(
            [.. created.Topics.Select(static topic => (topic.Name, topic.TopicId))],
            ("wide", wide),
            new Dictionary<string, object>
            {
                ["ProducerId"] = producer.ProducerId,
                ["V3AndBelowProducerId"] = producer.ProducerId,
                ["BrokerEpoch"] = world.Node.Services.Metadata.Image.Cluster.Broker(1)!.Epoch,
            }
        );
    }
}
