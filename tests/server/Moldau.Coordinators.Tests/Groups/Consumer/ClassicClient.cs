using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Consumer;

/// <summary>
/// Represents a consumer with the classic protocol, which gives up all partitions before it joins. The leader deals out the partitions of the
/// topic <c>in</c>.
/// </summary>
internal sealed class ClassicClient(ShardDriver driver, string? instance = null)
{
    private ReplyToken? joining,
        syncing;
    private bool hasToJoin = true;

    public ShardDriver Driver { get; set; } = driver;

    public string MemberId { get; private set; } = "";

    public int Generation { get; private set; } = -1;

    public HashSet<TopicIdPartition> Owned { get; private set; } = [];

    public bool IsSettled => joining is null && syncing is null && !hasToJoin;

    private GroupClient Group => new(Driver, "g");

    /// <summary>Continues with another coordinator, which does not know of parked requests.</summary>
    public void Reconnect(ShardDriver next)
    {
        (Driver, hasToJoin) = (next, hasToJoin || joining is not null || syncing is not null);
        (joining, syncing) = (null, null);
    }

    /// <summary>Sends what a client sends next, unless it waits for an answer.</summary>
    public void Step()
    {
        if (joining is { } join && Driver.IsAnswered(join))
            FollowJoin(Driver.Answer<JoinGroupResponse>(join));
        if (syncing is { } sync && Driver.IsAnswered(sync))
            FollowSync(Driver.Answer<SyncGroupResponse>(sync));
        if (joining is not null || syncing is not null)
            return;
        if (hasToJoin)
            Join();
        else
            Follow(Group.Heartbeat(MemberId, Generation, instance));
    }

    public void Leave()
    {
        Group.Leave((MemberId, instance));
        Forget();
    }

    public void Forget() => (MemberId, Generation, Owned, hasToJoin, joining, syncing) = ("", -1, [], true, null, null);

    private void Join()
    {
        Owned = [];
        joining = Group.Join(MemberId, instance);
        if (Driver.IsAnswered(joining.Value))
            Step();
    }

    private void FollowJoin(JoinGroupResponse response)
    {
        joining = null;
        var error = (ErrorCode)response.ErrorCode;
        if (error is ErrorCode.None or ErrorCode.MemberIdRequired)
            MemberId = response.MemberId;
        if (error == ErrorCode.MemberIdRequired)
            Join();
        else if (error != ErrorCode.None)
            Follow(error);
        else
            Sync(response);
    }

    private void Sync(JoinGroupResponse response)
    {
        (Generation, hasToJoin) = (response.GenerationId, false);
        ITopicView? topic = Driver.Cluster.Cluster.Find("in");
        syncing = Group.Sync(
            MemberId,
            Generation,
            response.Members.Select(
                (member, index) =>
                    (
                        member.MemberId,
                        EmbeddedProtocol.WriteAssignment(
                            Enumerable
                                .Range(0, topic?.PartitionCount ?? 0)
                                .Where(partition => partition % response.Members.Count == index)
                                .Select(partition => new TopicIdPartition(topic!.Id, partition)),
                            member.Metadata,
                            Driver.Cluster.Cluster
                        )
                    )
            ),
            instance
        );
        if (Driver.IsAnswered(syncing.Value))
            FollowSync(Driver.Answer<SyncGroupResponse>(syncing.Value));
    }

    private void FollowSync(SyncGroupResponse response)
    {
        syncing = null;
        if (response.ErrorCode == 0)
            Owned = [.. EmbeddedProtocol.ReadAssignment(response.Assignment, Driver.Cluster.Cluster)!];
        else
            Follow((ErrorCode)response.ErrorCode);
    }

    private void Follow(ErrorCode error)
    {
        if (error is ErrorCode.UnknownMemberId or ErrorCode.FencedInstanceId)
            Forget();
        hasToJoin |= error != ErrorCode.None;
    }
}
