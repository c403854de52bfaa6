using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Coordination.Failover;

/// <summary>
/// Represents a consumer of a classic group with four partitions. As Java's consumer does, it joins again after every error.
/// </summary>
/// <param name="connect">Returns a client of the group's coordinator.</param>
/// <param name="owners">The owner of each partition in each generation, shared by all members.</param>
/// <param name="scheduler">The scheduler.</param>
/// <param name="random">The source of assignments and pauses.</param>
internal sealed class GroupMember(Func<IMemberClient> connect, GroupOwners owners, IScheduler scheduler, SeededRandom random)
{
    private const string Group = "g";
    private const int Partitions = 4;

    private string id = "";

    /// <summary>Gets the session timeout; the member sends twenty heartbeats in it.</summary>
    public int SessionMs { get; init; } = 400;

    public async Task RunAsync(int rounds)
    {
        for (int round = 0; round < rounds; round++)
        {
            // A consumer that was killed and is started again.
            if (random.Chance(20))
                id = "";
            IMemberClient client = connect();
            JoinGroupResponse joined = await client.JoinAsync(Joining());
            if (await HasFailedAsync(joined.ErrorCode))
                continue;
            id = joined.MemberId;
            var request = new SyncGroupRequest
            {
                GroupId = Group,
                MemberId = id,
                GenerationId = joined.GenerationId,
            };
            if (joined.Leader == id)
                Assign(joined, request);
            SyncGroupResponse synced = await client.SyncAsync(request);
            if (await HasFailedAsync(synced.ErrorCode))
                continue;
            foreach (byte partition in synced.Assignment)
                owners.Add(joined.GenerationId, partition, id);
            await ConsumeAsync(joined.GenerationId);
        }
    }

    private JoinGroupRequest Joining()
    {
        var request = new JoinGroupRequest
        {
            GroupId = Group,
            MemberId = id,
            ProtocolType = "consumer",
            SessionTimeoutMs = SessionMs,
            RebalanceTimeoutMs = SessionMs,
        };
        request.Protocols.Add(new() { Name = "range", Metadata = [0, 0, 0, 0, 0, 0] });
        return request;
    }

    // The assignment is another one each time, so that it shows if a generation has two.
    private void Assign(JoinGroupResponse joined, SyncGroupRequest request)
    {
        int shift = random.Below(Partitions),
            count = joined.Members.Count;
        for (int member = 0; member < count; member++)
        {
            byte[] assignment =
            [
                .. Enumerable.Range(0, Partitions).Where(each => (each + shift) % count == member).Select(static each => (byte)each),
            ];
            request.Assignments.Add(new() { MemberId = joined.Members[member].MemberId, Assignment = assignment });
        }
    }

    private async Task ConsumeAsync(int generation)
    {
        int heartbeats = random.Below(20);
        for (int i = 0; i < heartbeats; i++)
        {
            await scheduler.Delay(TimeSpan.FromMilliseconds(SessionMs / 20));
            HeartbeatResponse response = await connect()
                .HeartbeatAsync(
                    new HeartbeatRequest
                    {
                        GroupId = Group,
                        MemberId = id,
                        GenerationId = generation,
                    }
                );
            if ((ErrorCode)response.ErrorCode is ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoadInProgress)
                continue;
            if (await HasFailedAsync(response.ErrorCode))
                return;
        }
    }

    private async Task<bool> HasFailedAsync(short error)
    {
        if (error == (short)ErrorCode.None)
            return false;
        if (error == (short)ErrorCode.UnknownMemberId)
            id = "";
        await scheduler.Delay(TimeSpan.FromMilliseconds(random.Below(10)));
        return true;
    }
}
