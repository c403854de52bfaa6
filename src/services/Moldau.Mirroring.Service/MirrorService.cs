using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Waiting;
using Moldau.Metadata.Image;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Mirroring.Service.Copying;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Storage;

namespace Moldau.Mirroring.Service;

/// <summary>
/// Runs the mirrors on one broker (docs/design/mirrors-and-tables.md#mirrors): a <see cref="MirrorWorker"/> for the partitions that it
/// leads, and the <see cref="MirrorCoordinator"/> while it leads <c>_moldau_mirrors</c>. Thread-safe.
/// </summary>
internal sealed class MirrorService : IAsyncDisposable
{
    private readonly MirrorHost host;
    private readonly MirrorWorker worker;
    private readonly ReservedNames reserved;
    private readonly BackgroundLoop watch;
    private volatile MirrorCoordinator? coordinator;

    /// <summary>Starts the service.</summary>
    /// <param name="node">The started node.</param>
    /// <param name="asNode">The options of a client with the node's identity.</param>
    /// <param name="memory">The share for the responses of sources.</param>
    public MirrorService(BrokerNode node, ClientOptions asNode, MemoryShare memory)
    {
        host = new MirrorHost(node, asNode, memory);
        worker = new MirrorWorker(host);
        reserved = new ReservedNames(host.Time);
        node.Part<TopicsPart>().AutoCreation.IsReserved = reserved.Contains;
        watch = BackgroundLoop.Run(node.Scheduler, "mirrors", WatchAsync, node.Memory);
    }

    /// <summary>Describes the mirror partitions that this node leads.</summary>
    public List<PartitionReport> Report() => worker.Report(mirror: null);

    /// <summary>Returns for how long the offsets of each mirror have waited; nothing unless this broker is the coordinator.</summary>
    public IEnumerable<(string Mirror, long? WaitMs)> PointWaits() => coordinator?.PointWaits() ?? [];

    /// <summary>Answers a request for <see cref="MirrorRequest.Service"/>.</summary>
    public Task<byte[]> AnswerUserAsync(Access caller, byte[] request) =>
        AnswerAsync(request, MirrorJson.Default.MirrorRequest, MirrorJson.Default.MirrorAnswer, asked =>
            new UserRequests(host, () => coordinator, caller, asked).AnswerAsync(watch.Stopping)
        );

    /// <summary>Answers a request for <see cref="NodeRequest.Service"/>.</summary>
    public Task<byte[]> AnswerNodeAsync(Access caller, byte[] request) =>
        AnswerAsync(request, NodeJson.Default.NodeRequest, NodeJson.Default.NodeAnswer, async asked =>
        {
            if (!caller.IsNode)
                throw new MirrorException(ErrorCode.ClusterAuthorizationFailed, "only the brokers of the cluster send this request");
            if (asked.SchemasOf is { } mirror)
                return UserRequests.Loaded(coordinator).HurrySchemas(mirror, asked.SchemaIds ?? []);
            if (asked.Updates is not null)
                return await UserRequests.Loaded(coordinator).SyncAsync(asked.Updates);
            if (asked.Wakes)
                await worker.CatchUpAsync();
            return new NodeAnswer([], [], worker.Report(asked.Mirror));
        });

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await watch.StopAsync();
        await worker.StopAsync();
        if (coordinator is { } last)
            await last.StopAsync();
        await host.DisposeAsync();
    }

    // Not on the socket thread, which must not parse, compare or wait.
    private async Task<byte[]> AnswerAsync<TRequest, TAnswer>(
        byte[] request,
        JsonTypeInfo<TRequest> requestType,
        JsonTypeInfo<TAnswer> answerType,
        Func<TRequest, Task<TAnswer>> answer
    )
    {
        try
        {
            TRequest? asked = default;
            await host.Scheduler.RunBlocking(() => asked = JsonSerializer.Deserialize(request, requestType));
            return JsonSerializer.SerializeToUtf8Bytes(await answer(asked ?? throw new JsonException("it is empty")), answerType);
        }
        catch (JsonException malformed)
        {
            throw MirrorException.Invalid($"the request is malformed, or unknown to this release: {malformed.Message}");
        }
        catch (OperationCanceledException)
        {
            throw new MirrorException(ErrorCode.NotCoordinator, "the coordinator of the mirrors has changed, or the mirror has");
        }
    }

    private async Task WatchAsync(CancellationToken stopped)
    {
        while (true)
        {
            MetadataImage image = host.Image;
            reserved.Update(host.TopicsIn(image));
            bool isWaiting = await ReplaceCoordinatorAsync(image);
            worker.Wake();
            coordinator?.Wake();
            if (isWaiting)
                await host.Scheduler.Delay(Limits.WorkerTurn, stopped);
            else
                await host
                    .Node.Context.Metadata.WaitUntilAsync(next =>
                        next.Topics != image.Topics || !ReferenceEquals(next.Configs, image.Configs)
                    )
                    .OrCancelled(stopped);
        }
    }

    // Returns whether this node should be the coordinator, and its replica is not open yet.
    private async Task<bool> ReplaceCoordinatorAsync(MetadataImage image)
    {
        TopicImage? topic = image.Topics.Find(ServiceTopics.Mirrors);
        bool leads = topic?.Partition(0)?.Leader == host.NodeId && TopicSettings.ModeOf(image, topic.Name) == WriteMode.Mirror;
        IPartition? partition = leads ? host.Find(topic!.Id, 0) : null;
        var epoch = new LeaderEpoch(topic?.Partition(0)?.LeaderEpoch ?? -1);
        if (coordinator is { } last && (last.Partition != partition || last.Epoch != epoch))
        {
            coordinator = null;
            await last.StopAsync();
        }

        if (partition is not null)
            coordinator ??= new MirrorCoordinator(host, partition, epoch, reserved);
        return leads && partition is null;
    }
}
