using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Commits offsets for a group, as the member of a consumer group (KIP-848) once it has sent a heartbeat.</summary>
internal sealed class SiteMember(SiteClient client, string group)
{
    private (string Id, int Epoch) member = ("", -1);

    /// <summary>Gets how often it has joined.</summary>
    public int Joins { get; private set; }

    /// <summary>Joins the group, or stays in it. Returns whether it is a member.</summary>
    public async Task<bool> BeatAsync()
    {
        bool joins = member.Epoch < 0;
        if (joins)
            member = ($"member-{++Joins}", 0);
        (ConsumerGroupHeartbeatResponse response, ErrorCode error) = await SendAsync(
            new()
            {
                GroupId = group,
                MemberId = member.Id,
                MemberEpoch = member.Epoch,
                RebalanceTimeoutMs = joins ? 300_000 : -1,
                SubscribedTopicNames = joins ? [.. MirrorSetup.AllTopics] : null,
                TopicPartitions = joins ? [] : null,
            }
        );
        if (error == ErrorCode.None)
            member.Epoch = response.MemberEpoch;
        else
            await LeaveAsync();
        return error == ErrorCode.None;
    }

    public async Task LeaveAsync()
    {
        if (member.Epoch >= 0)
            await SendAsync(
                new()
                {
                    GroupId = group,
                    MemberId = member.Id,
                    MemberEpoch = -1,
                }
            );
        member = ("", -1);
    }

    public Task CommitAsync(Partition partition, long offset) =>
        client.AskAsync<OffsetCommitResponse>(
            client.Group(group),
            GroupRequests.Commit(group, member.Id, member.Epoch, [(partition, offset, "")]),
            9,
            static answer => answer.Topics[0].Partitions[0].ErrorCode
        );

    /// <summary>Returns the stable offsets that the group has for some partitions.</summary>
    public async Task<Dictionary<Partition, long>> OffsetsAsync(IEnumerable<Partition> partitions)
    {
        while (true)
        {
            (OffsetFetchResponse response, _) = await client.AskAsync<OffsetFetchResponse>(
                client.Group(group),
                GroupRequests.Offsets(group, partitions),
                GroupRequests.OffsetsVersion,
                static answer => answer.ErrorCode
            );
            var all = response
                .Topics.SelectMany(static topic =>
                    topic.Partitions.Select(each => (Name: new Partition(topic.Name, each.PartitionIndex), Answer: each))
                )
                .ToList();
            if (all.TrueForAll(static each => each.Answer.ErrorCode != (short)ErrorCode.UnstableOffsetCommit))
                return all.Where(static each => each.Answer.CommittedOffset >= 0)
                    .ToDictionary(static each => each.Name, static each => each.Answer.CommittedOffset);
            await client.PauseAsync(400);
        }
    }

    private Task<(ConsumerGroupHeartbeatResponse, ErrorCode)> SendAsync(ConsumerGroupHeartbeatRequest request) =>
        client.AskAsync<ConsumerGroupHeartbeatResponse>(client.Group(group), request, 0, static answer => answer.ErrorCode);
}
