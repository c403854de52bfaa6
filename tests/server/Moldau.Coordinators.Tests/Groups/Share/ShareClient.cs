using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Share;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Share;

/// <summary>Sends the requests of share group <c>g</c> to a <see cref="ShardDriver"/>, and stands for the share coordinator.</summary>
internal sealed class ShareClient
{
    public const string GroupId = "g";

    public ShareClient(ShardDriver driver)
    {
        Driver = driver;
        driver.OtherNodes = question => Begin(((ShareStateBatch)question).Requests);
    }

    public ShardDriver Driver { get; set; }

    /// <summary>Gets the states that the share coordinator has begun.</summary>
    public List<InitializeShareState> Begun { get; } = [];

    /// <summary>Gets or sets what the share coordinator answers.</summary>
    public Func<SharePartitionKey, ErrorCode> Answer { get; set; } = static _ => ErrorCode.None;

    public ShareGroupHeartbeatResponse Heartbeat(string memberId, int epoch, params string[] topics)
    {
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = GroupId,
            MemberId = memberId,
            MemberEpoch = epoch,
            SubscribedTopicNames = topics.Length == 0 ? null : [.. topics],
        };
        var origin = new RequestOrigin("app", "/127.0.0.1", 1);
        ReplyToken token = Driver.Ask((shard, now, token) => shard.Share.Heartbeat(now, request, origin, token));
        return Driver.Answer<ShareGroupHeartbeatResponse>(token);
    }

    public ErrorCode Error(string memberId, int epoch, params string[] topics) => (ErrorCode)Heartbeat(memberId, epoch, topics).ErrorCode;

    /// <summary>Has a member join or continue until it has the newest assignment, which is returned as text: <c>0 1</c>.</summary>
    public string Settle(string memberId, params string[] topics)
    {
        ShareGroupHeartbeatResponse response = Heartbeat(memberId, 0, topics);
        while (response.MemberEpoch != Group.Epoch)
            response = Heartbeat(memberId, response.MemberEpoch, topics);
        return Text(Heartbeat(memberId, response.MemberEpoch, topics));
    }

    public static string Text(ShareGroupHeartbeatResponse response) =>
        response.Assignment is { } assignment
            ? string.Join(" | ", assignment.TopicPartitions.Select(static topic => string.Join(' ', topic.Partitions)))
            : "unchanged";

    public ShareGroup Group => (ShareGroup)Driver.Shard.Directory.Find(GroupId)!;

    public SharePartitionSelection ChangeOffsets(params SharePartitionKey[] partitions) =>
        Driver.Answer<SharePartitionSelection>(
            Driver.Ask((shard, now, token) => shard.Share.ChangeOffsets(now, GroupId, partitions, token))
        );

    public ErrorCode OffsetsChanged(params SharePartitionKey[] partitions) =>
        Driver.Answer<ErrorCode>(Driver.Ask((shard, now, token) => shard.Share.OffsetsChanged(now, GroupId, partitions, token)));

    public SharePartitionSelection DeleteStates(params Uuid[]? topics) =>
        Driver.Answer<SharePartitionSelection>(Driver.Ask((shard, now, token) => shard.Share.DeleteStates(now, GroupId, topics, token)));

    public ErrorCode StatesDeleted(params Uuid[] topics) =>
        Driver.Answer<ErrorCode>(Driver.Ask((shard, now, token) => shard.Share.StatesDeleted(now, GroupId, topics, token)));

    private IReadOnlyList<ShareStateAnswer> Begin(IReadOnlyList<ShareStateRequest> requests)
    {
        ShareStateAnswer[] answers = [.. requests.Select(request => new ShareStateAnswer(Answer(request.Key)))];
        Begun.AddRange(requests.Cast<InitializeShareState>().Where((_, i) => answers[i].Error == ErrorCode.None));
        return answers;
    }
}
