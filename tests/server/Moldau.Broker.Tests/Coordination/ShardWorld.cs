using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Represents a group coordinator with one partition, in simulated time.</summary>
internal sealed class ShardWorld
{
    private ShardWorld(SimulatedWorld world, int loadBufferBytes, int batchBytesMax)
    {
        World = world;
        Process = world.Driver;
        Log = new MemoryCoordinatorLog(Process.Scheduler) { BatchBytesMax = batchBytesMax };
        var purgatory = new Purgatory(Process.Scheduler.Time);
        var options = new GroupCoordinatorOptions();
        options = options with
        {
            Runtime = options.Runtime with { Topic = options.Runtime.Topic with { Partitions = 1 }, LoadBufferBytes = loadBufferBytes },
        };
        Coordinator = new GroupCoordinator(options, Process.Scheduler, purgatory, NullLogger.Instance);
    }

    public SimulatedWorld World { get; }

    public SimulatedProcess Process { get; }

    public MemoryCoordinatorLog Log { get; }

    public GroupCoordinator Coordinator { get; }

    public CoordinatorRuntime<GroupShard> Shards => Coordinator.Shards;

    public static void Run(Func<ShardWorld, Task> scenario, ulong seed = 1, int loadBufferBytes = 1_000_000, int batchBytesMax = 1_000_000)
    {
        using var world = new SimulatedWorld(seed);
        world.Run(() => scenario(new ShardWorld(world, loadBufferBytes, batchBytesMax)));
    }

    /// <summary>
    /// Becomes leader in an epoch, and waits until the partition is loaded. It is loaded again if another node may have led in an epoch
    /// before.
    /// </summary>
    public async Task LeadAsync(int epoch)
    {
        Shards.BecomeLeader(0, epoch, Log);
        while ((await ListAsync()).Error == ErrorCode.CoordinatorLoadInProgress)
            await Delay(1);
    }

    public Task Delay(int ms) => Process.Scheduler.Delay(TimeSpan.FromMilliseconds(ms));

    public Task<ShardListing> ListAsync() =>
        Shards.ExecuteAsync(0, (shard, now, token) => shard.ListGroups(now, [], [], token), error => new ShardListing([], error));

    public async Task<ErrorCode> CommitAsync(long offset, string group = "g", string topic = "in", string metadata = "")
    {
        var request = new OffsetCommitRequest { GroupId = group };
        OffsetCommitRequest.OffsetCommitRequestTopic entry = request.Topics.Add();
        entry.Name = topic;
        OffsetCommitRequest.OffsetCommitRequestPartition partition = entry.Partitions.Add();
        partition.CommittedOffset = offset;
        partition.CommittedMetadata = metadata;
        OffsetCommitResponse response = await Shards.ExecuteAsync(
            group,
            (shard, now, token) => shard.Offsets.OffsetCommit(now, request, new RequestOrigin("c", "/h", 9), token),
            error => new OffsetCommitResponse { Topics = [new() { Partitions = [new() { ErrorCode = (short)error }] }] }
        );
        return (ErrorCode)response.Topics[0].Partitions[0].ErrorCode;
    }

    public async Task<(long Offset, ErrorCode Error)> FetchAsync(string group = "g", string topic = "in", bool requireStable = true)
    {
        var request = new OffsetFetchRequest.OffsetFetchRequestGroup
        {
            GroupId = group,
            Topics = [new() { Name = topic, PartitionIndexes = [0] }],
        };
        OffsetFetchResponse.OffsetFetchResponseGroup response = await Shards.ExecuteAsync(
            group,
            (shard, now, token) => shard.Offsets.OffsetFetch(now, request, requireStable, static _ => default, token),
            error => new OffsetFetchResponse.OffsetFetchResponseGroup { ErrorCode = (short)error }
        );
        return response.ErrorCode == 0
            ? (response.Topics[0].Partitions[0].CommittedOffset, ErrorCode.None)
            : (-1, (ErrorCode)response.ErrorCode);
    }

    public Task<JoinGroupResponse> JoinAsync(string group = "g", short version = 3, string? instance = null)
    {
        var request = new JoinGroupRequest
        {
            GroupId = group,
            ProtocolType = "consumer",
            SessionTimeoutMs = 10_000,
            RebalanceTimeoutMs = 10_000,
            GroupInstanceId = instance,
        };
        JoinGroupRequest.JoinGroupRequestProtocol protocol = request.Protocols.Add();
        protocol.Name = "range";
        protocol.Metadata = [0, 0, 0, 0, 0, 0];
        return Shards.ExecuteAsync(
            group,
            (shard, now, token) =>
                shard.Classic.JoinGroup(now, request, new RequestOrigin("c", "/h", version), Coordinator.NewMemberIdSuffix(), token),
            error => new JoinGroupResponse { ErrorCode = (short)error }
        );
    }

    public async Task<ErrorCode> HeartbeatAsync(string member, int generation, string group = "g")
    {
        var request = new HeartbeatRequest
        {
            GroupId = group,
            MemberId = member,
            GenerationId = generation,
        };
        HeartbeatResponse response = await Shards.ExecuteAsync(
            group,
            (shard, now, token) => shard.Classic.Heartbeat(now, request, token),
            error => new HeartbeatResponse { ErrorCode = (short)error }
        );
        return (ErrorCode)response.ErrorCode;
    }
}
